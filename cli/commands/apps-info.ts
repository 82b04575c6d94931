import type { DynoResource } from '../../src/api/dynos/dyno.ts';
import type { AppPath } from '../../src/api/client.ts';
import { defineCommand } from '../lib/line/command.ts';
import { APP_FLAGS } from '../lib/line/specs.ts';
import { formatMoment } from '../lib/print/time.ts';
import { urlToOpen } from '../../src/lib/names/app-urls.ts';
import { formatSize } from '../../src/lib/text/format-size.ts';

export default defineCommand({
  args: { name: { is: 'optional', sameAs: 'app' } },
  flags: APP_FLAGS,
  async run(context) {
    const { api, screen, args, world } = context;
    const path: AppPath =
      args.name === undefined ? await context.appPath() : `/apps/${encodeURIComponent(args.name)}`;
    const app = await api.get(path);
    if (screen.isJson) return screen.json(app);
    const dynos = await api.get(`${path}/dynos`);
    screen.heading(app.name);
    screen.line();
    screen.facts({
      Address: urlToOpen(app) === app.web_url ? undefined : urlToOpen(app),
      Created: formatMoment(app.created_at, world.now()),
      Dynos: countByType(dynos),
      'Git URL': app.git_url,
      Language: app.buildpack_provided_description ?? undefined,
      'Local URL': app.direct_url === undefined ? app.local_url : undefined,
      Maintenance: app.maintenance ? 'on' : 'off',
      Owner: app.owner.email,
      Released: app.released_at === null ? undefined : formatMoment(app.released_at, world.now()),
      'Slug Size': formatSize(app.slug_size ?? 0),
      Stack: app.slug_size === null ? app.build_stack.name : app.stack.name,
      'Web URL': app.web_url,
    });
  },
});

/** Counts distinct names, because a dyno and its replacement briefly run side by side in the same slot. */
function countByType(dynos: readonly DynoResource[]): string {
  const places = Map.groupBy(dynos, ({ type }) => type);
  return [...places]
    .map(([type, ofType]) => `${type}: ${new Set(ofType.map(({ name }) => name)).size}`)
    .join(', ');
}
