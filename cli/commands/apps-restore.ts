import { listTrashedApps, restoreApp } from '../lib/data/app-trash.ts';
import { defineCommand } from '../lib/line/command.ts';
import { APP_FLAGS } from '../lib/line/specs.ts';
import { UsageError } from '../lib/line/cli-error.ts';
import { formatAgo, formatMoment } from '../lib/print/time.ts';

export default defineCommand({
  args: { name: { is: 'optional', sameAs: 'app', summary: 'name or ID of a destroyed app or project' } },
  flags: {
    app: APP_FLAGS.app,
    as: { value: 'NEW', summary: 'restore it under another name' },
  },
  details:
    'For a week, brings back the app with its code, config vars, settings, volumes and databases, and waits until it runs. Without a name, lists what can be restored. To get the git remote back, run `kith git:remote -a APP`.',
  examples: ['kith apps:restore', 'kith apps:restore blog', 'kith apps:restore blog --as old-blog'],
  async run(context) {
    const { api, screen, args, flags, world } = context;
    const name = args.name ?? flags.app;
    if (name !== undefined) return restoreApp(context, name, flags.as);
    if (flags.as !== undefined)
      throw new UsageError('--as needs the name of a destroyed app', 'List them with `kith apps:restore`');
    const entries = await listTrashedApps(api);
    if (screen.isJson) return screen.json(entries);
    if (entries.length === 0) return screen.line('No destroyed apps in the trash');
    const when = (at: string): string =>
      screen.isForPerson ? formatAgo(world.now() - Date.parse(at)) : formatMoment(at, world.now());
    screen.table(
      ['NAME', 'KIND', 'DESTROYED', 'KEPT UNTIL', 'ID'],
      entries.map((each) => [
        each.name,
        each.kind,
        when(each.destroyed_at),
        when(each.kept_until),
        each.id.slice(0, 8),
      ]),
    );
    screen.note('To bring one back, run `kith apps:restore NAME`');
  },
});
