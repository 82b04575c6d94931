import { confirmFlag, defineCommand } from '../lib/line/command.ts';
import { confirm } from '../lib/line/confirm.ts';
import { choosePoint, goBack } from '../lib/deploys/updates/go-back.ts';
import { whenIdle } from '../lib/deploys/updates/points.ts';

export default defineCommand({
  ofApp: true,
  args: { point: { is: 'optional', summary: 'restore point (default: the one before the last update)' } },
  flags: {
    'no-backup': { kind: 'boolean', summary: 'do not save the present data first' },
    confirm: confirmFlag('NAME', 'name of the project or app, to confirm'),
  },
  details:
    'Brings back the images, Compose file, volumes and databases of that moment. The present data is first saved as another restore point.',
  examples: ['kith updates:undo -a gitea'],
  async run(context) {
    const { screen, flags, args, world } = context;
    const app = await context.app();
    const info = await whenIdle(context, app);
    const { id, created_at } = choosePoint(info, args.point);
    for (const text of info.cautions) screen.warn(text);
    await confirm(
      world,
      info.name,
      flags.confirm,
      `This replaces the data of ${info.name} with that of ${created_at}${flags['no-backup'] ? ', and cannot be undone' : ''}`,
    );
    const replaced = await goBack(context, app, id, !flags['no-backup'], 'updates:undo');
    if (screen.isJson) screen.json({ restored: id, restore_point: replaced });
    else screen.line(`${info.name} is back at ${created_at}`);
  },
});
