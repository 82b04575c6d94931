import { changeContainer, parseSetting, SETTINGS, containerPath, granting } from '../lib/dynos/containers.ts';
import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { isPrivilegePair, replaceable } from '../lib/dynos/privilege-settings.ts';
import { PRIVILEGE_SETTINGS } from '../../src/api/dynos/privilege-settings.ts';
import { warnOfUnknownType } from '../lib/dynos/unknown-type.ts';
import { keyValue } from '../../src/lib/text/overridden.ts';

export default defineCommand({
  ofApp: true,
  args: {
    type: { is: 'required', summary: 'process type, such as web' },
    settings: {
      is: 'rest',
      summary: 'NAME=VALUE pairs',
      pairs: (word) =>
        isPrivilegePair(word)
          ? replaceable(word)
          : keyValue(word).map(([key, value]) => [key.replaceAll('-', '_'), value]),
    },
  },
  details: `Settings: ${SETTINGS.join(', ')}. Timeouts are in seconds. Only an admin can set root=true and the privileges: ${Object.keys(PRIVILEGE_SETTINGS).join(', ')}. A change replaces the dynos of an image. An app that buildpacks have built uses only port, loopback, stop_timeout and boot_timeout. Its timeouts apply without a restart.`,
  examples: [
    'kith ps:set web port=80 root=true',
    'kith ps:set db stop_signal=SIGINT stop_timeout=120 shm_mib=256',
    'kith ps:set worker cap_add=NET_ADMIN sysctl=net.ipv4.ip_forward=1',
  ],
  async run(context) {
    const { type, settings } = context.args;
    if (settings.length === 0)
      throw new UsageError('Expected a process type and settings, such as: web port=80');
    const app = await context.app();
    const change = Object.fromEntries(settings.filter((pair) => !isPrivilegePair(pair)).map(parseSetting));
    await changeContainer(context, app, type, {
      ...change,
      ...(await granting(context.api, containerPath(app, type), settings.filter(isPrivilegePair))),
    });
    await warnOfUnknownType(context, type);
  },
});
