import { defineCommand } from '../lib/line/command.ts';
import { pipelinePath } from '../lib/deploys/pipelines.ts';

export default defineCommand({
  args: { pipeline: { is: 'required', summary: 'name or id' }, name: { is: 'required' } },
  async run({ api, screen, args }) {
    await screen.finalStep(`Renaming ${args.pipeline} to ${args.name}`, () =>
      api.patch(pipelinePath(args.pipeline), { name: args.name }),
    );
  },
});
