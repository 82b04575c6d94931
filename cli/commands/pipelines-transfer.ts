import { confirmFlag, defineCommand } from '../lib/line/command.ts';
import { confirm } from '../lib/line/confirm.ts';
import { PIPELINE_FLAG, findPipeline, mustPipelineFlag } from '../lib/deploys/pipelines.ts';

export default defineCommand({
  args: { owner: { is: 'required', summary: 'e-mail address of the new owner' } },
  flags: {
    pipeline: PIPELINE_FLAG,
    confirm: confirmFlag('NAME', 'pipeline name, to confirm'),
  },
  details: "The pipeline's apps keep their owners. To transfer them, use `kith apps:transfer`.",
  async run({ api, screen, args, flags, world }) {
    const { id, name } = await findPipeline(api, mustPipelineFlag(flags.pipeline));
    await confirm(world, name, flags.confirm, `This transfers the pipeline ${name} to ${args.owner}`);
    await screen.finalStep(`Transferring ${name} to ${args.owner}`, () =>
      api.post('/pipeline-transfers', { pipeline: { id }, new_owner: { id: args.owner, type: 'user' } }),
    );
  },
});
