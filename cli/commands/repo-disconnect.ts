import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  ofApp: true,
  details:
    'The app keeps running its current release. Remove the deploy key and webhook from the git host yourself.',
  async run(context) {
    const { api, screen } = context;
    const path = `/kith${await context.appPath('/repository')}` as const;
    const repository = await screen.progress(`Disconnecting ${screen.app(await context.app())}`, () =>
      api.delete(path),
    );
    if (screen.isJson) return screen.json(repository);
    screen.line(`New commits of ${repository.url} are no longer deployed`);
  },
});
