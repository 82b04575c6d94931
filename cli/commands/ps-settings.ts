import type { ContainerResource } from '../../src/api/dynos/container.ts';
import { SETTINGS } from '../lib/dynos/containers.ts';
import { defineCommand } from '../lib/line/command.ts';
import { withAppNames } from '../../src/deploys/setups/api-calls.ts';
import { showPrivilege } from '../../src/api/dynos/privilege-settings.ts';

export default defineCommand({
  ofApp: true,
  details:
    'Lists only what differs from the defaults. An app that buildpacks have built uses only port, loopback, stop_timeout and boot_timeout.',
  async run(context) {
    const { api, screen } = context;
    const containers = await api.get(`/kith${await context.appPath('/containers')}`);
    if (screen.isJson) return screen.json(containers);
    if (containers.length === 0)
      return screen.line(`No container settings on ${screen.app(await context.app())}`);
    const named = await Promise.all(
      containers.map(async (each) => ({
        ...each,
        privileges: await withAppNames(api, each.privileges ?? []),
      })),
    );
    screen.table(['TYPE', 'SETTING', 'VALUE'], named.flatMap(rowsOf));
    for (const { type, notes = [] } of containers) for (const note of notes) screen.warn(`${type}: ${note}`);
  },
});

function rowsOf(container: ContainerResource): readonly (readonly string[])[] {
  const { type, files, privileges = [] } = container;
  const settings = SETTINGS.flatMap((name) => {
    const value = container[name];
    if (value == null || (name === 'root' && value === false)) return [];
    if (name === 'boot_timeout' && container.boot_fallback) return [];
    return [[type, name, typeof value === 'string' ? value : JSON.stringify(value)]];
  });
  return [
    ...settings,
    ...privileges.map((each) => [type, ...showPrivilege(each)]),
    ...files.map(({ path, bytes, mode, uid, gid }) => [
      type,
      path,
      `${bytes} bytes, mode ${mode.toString(8)}, owner ${uid}:${gid}`,
    ]),
  ];
}
