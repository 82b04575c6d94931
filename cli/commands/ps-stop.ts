import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  ofApp: true,
  args: {
    dyno: {
      is: 'required',
      summary: 'a dyno (web.1, run.1234), or a process type (web) to stop all its dynos',
    },
  },
  details: 'Dynos in the formation restart automatically. One-off dynos do not.',
  async run(context) {
    const { api, screen, args } = context;
    const kind = args.dyno.includes('.') ? 'dynos' : 'formations';
    const path = await context.appPath(`/${kind}/${encodeURIComponent(args.dyno)}/actions/stop`);
    await screen.finalStep(`Stopping ${args.dyno} on ${screen.app(await context.app())}`, () =>
      api.post(path),
    );
  },
});
