import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  ofApp: true,
  async run(context) {
    const { api, screen } = context;
    const app = await context.app();
    const { id } = await api.get(await context.appPath('/review-app'));
    await screen.finalStep(`Destroying the review app ${screen.app(app)}`, () =>
      api.delete(`/review-apps/${id}`),
    );
  },
});
