import { BACKUP_FLAGS, describeUpdates, onOrOff } from '../lib/deploys/images.ts';
import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  ofApp: true,
  args: { state: { is: 'required', summary: 'on or off' } },
  flags: { ...BACKUP_FLAGS, off: { kind: 'boolean', fills: 'state', summary: 'stop updating' } },
  details: 'A peer checks the tag now and then about once an hour. It skips an image that you rolled back.',
  examples: ['kith images:auto-update on --backup-first'],
  async run(context) {
    const { api, screen, args, flags } = context;
    if (args.state !== 'on' && args.state !== 'off')
      throw new UsageError(`Expected on or off, got "${args.state}"`);
    const image = await api.patch(`/kith${await context.appPath('/image')}`, {
      auto_update: args.state === 'on',
      back_up_first: onOrOff(flags, 'backup-first'),
    });
    if (screen.isJson) return screen.json(image);
    screen.note(`Updates of ${image.image} on ${screen.app(image.app.name)} are ${describeUpdates(image)}`);
    if (image.save_point)
      screen.note(
        'An app with data stops briefly for a restore point before each update. To skip that, add --no-backup-first',
      );
  },
});
