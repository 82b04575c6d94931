import { defineCommand } from '../lib/line/command.ts';

export default defineCommand({
  async run({ api, screen }) {
    const pipelines = await api.get('/pipelines');
    if (screen.isJson) return screen.json(pipelines);
    if (pipelines.length === 0)
      return screen.line('No pipelines yet. Create one with `kith pipelines:create -a APP`.');
    screen.table(
      ['PIPELINE', 'OWNER'],
      pipelines.map(({ name, owner }) => [name, owner.email]),
    );
  },
});
