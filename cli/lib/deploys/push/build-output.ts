import type { BuildResource } from '../../../../src/api/deploys/build.ts';
import { CliError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';
import { shownOutput } from '../../print/shown-output.ts';
import { whilePending } from '../../api/poll.ts';

/** Idle timeout. A quiet build does not trigger it, because the peer sends keep-alives. */
const SILENCE_MS = 10 * 60_000;
const VERDICT_MS_MAX = 60_000;

/**
 * Streams a build's output and waits for the result.
 * @throws CliError if the build fails
 */
export async function followBuild(
  context: Context,
  buildPath: `/apps/${string}/builds/${string}`,
  build: BuildResource,
): Promise<BuildResource> {
  const { api, world } = context;
  await printBuildOutput(context, build);
  const ended = await whilePending(() => api.get(buildPath), {
    everyMs: world.pollMs,
    withinMs: VERDICT_MS_MAX,
    lateMessage: `The output of build ${build.id} ended, but it is still pending`,
    hint: 'Check its status with `kith builds -a APP`',
  });
  if (ended.status === 'failed')
    throw new CliError('The build failed', {
      hint: 'Nothing was released. See the build output for the cause',
    });
  return ended;
}

export async function printBuildOutput({ api, screen }: Context, build: BuildResource): Promise<void> {
  const output = await api.stream(build.output_stream_url, { timeoutMs: SILENCE_MS });
  for await (const text of shownOutput(output)) screen.output(text);
}
