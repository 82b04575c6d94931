import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  ofApp: true,
  details: 'The next build starts with an empty cache, no matter which peer runs it.',
  async run(context) {
    const { api, screen } = context;
    const path = await context.appPath('/build-cache');
    await screen.finalStep(`Clearing the build cache of ${screen.app(await context.app())}`, () =>
      api.delete(path),
    );
  },
});
