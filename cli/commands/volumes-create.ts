import { defineCommand } from '../lib/line/command.ts';
import { volumesPath } from '../lib/data/volumes.ts';

export default defineCommand({
  ofApp: true,
  args: { name: { is: 'required', summary: 'volume name within the app' } },
  flags: {
    peer: {
      value: 'PEER',
      summary:
        'peer that stores the volume (default: the peer you are connected to, if it suits the app and has room)',
    },
  },
  details:
    'A volume is a folder that outlives dynos and releases. It is stored on one host, and dynos that mount it run on that host.',
  examples: ['kith volumes:create data --peer pi', 'kith volumes:mount data web:/app/data'],
  async run(context) {
    const { api, screen, args, flags } = context;
    const app = await context.app();
    const made = await screen.progress(
      `Creating volume ${screen.paintErr.cyan(args.name)} on ${screen.app(app)}`,
      () =>
        api.post(volumesPath(app), {
          name: args.name,
          peer: flags.peer,
        }),
      ({ peer }) => `done, on ${peer.name}`,
    );
    for (const warning of made.warnings ?? []) screen.warn(warning);
    if (screen.isJson) screen.json(made);
  },
});
