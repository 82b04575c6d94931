import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  ofApp: true,
  details: 'The next build starts with an empty cache, no matter which peer runs it.',
  async run(context) {
    const { api, screen } = context;
    const path = await context.appPath('/build-cache');
    const gone = await screen.progress(`Clearing the build cache of ${screen.app(await context.app())}`, () =>
      api.delete(path),
    );
    if (screen.isJson) screen.json(gone);
  },
});
