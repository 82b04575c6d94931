import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  ofApp: true,
  args: { type: { is: 'required', summary: 'process type that has an internal port' } },
  details:
    'Other dynos can no longer connect to the process type, and its dynos restart without $PORT. The number stays reserved: you get it again if you reopen the port, and other users cannot request it.',
  examples: ['kith ports:close postgres -a db'],
  async run(context) {
    const { api, screen, args } = context;
    const app = await context.app();
    const path = `/kith${await context.appPath(`/ports/${encodeURIComponent(args.type)}`)}` as const;
    const port = await screen.progress(
      `Closing ${screen.paintErr.cyan(args.type)} of ${screen.app(app)}`,
      () => api.delete(path),
    );
    if (screen.isJson) return screen.json(port);
    screen.line(`${port.address} is closed`);
  },
});
