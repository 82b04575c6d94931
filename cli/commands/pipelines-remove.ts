import { defineCommand } from '../lib/line/command.ts';
import { getOrFind } from '../lib/api/get-or-find.ts';

export default defineCommand({
  ofApp: true,
  details: 'Needs permission to operate the app, or ownership of the pipeline.',
  async run(context) {
    const { api, screen } = context;
    const app = await context.app();
    const { id, pipeline } = await getOrFind(
      async () => api.get(await context.appPath('/pipeline-couplings')),
      () => api.get('/pipeline-couplings'),
      (each) => each.app.name === app,
    );
    await screen.finalStep(`Removing ${screen.app(app)} from ${pipeline.name}`, () =>
      api.delete(`/pipeline-couplings/${id}`),
    );
  },
});
