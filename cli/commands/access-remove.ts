import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  ofApp: true,
  args: { user: { is: 'required', summary: 'e-mail address' } },
  details: "The user's own apps also lose this app's group, volumes, add-ons and pipeline.",
  async run(context) {
    const { api, screen, args } = context;
    const path = await context.appPath(`/collaborators/${encodeURIComponent(args.user)}`);
    await screen.finalStep(
      `Removing ${screen.paintErr.green(args.user)} from ${screen.app(await context.app())}`,
      () => api.delete(path),
    );
  },
});
