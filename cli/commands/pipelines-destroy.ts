import { defineCommand } from '../lib/line/command.ts';
import { pipelinePath } from '../lib/deploys/pipelines.ts';

export default defineCommand({
  args: { pipeline: { is: 'required', summary: 'name or id' } },
  details: "The pipeline's apps are not affected.",
  async run({ api, screen, args }) {
    await screen.finalStep(`Destroying the pipeline ${args.pipeline}`, () =>
      api.delete(pipelinePath(args.pipeline)),
    );
  },
});
