import type { ReleaseResource } from '../../../../src/api/deploys/release.ts';
import type { AppPath } from '../../../../src/api/client.ts';
import { ApiError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';
import { poll, whilePending } from '../../api/poll.ts';
import { shownOutput } from '../../print/shown-output.ts';
import { explainVerdict } from './wait-for-release.ts';

/** Idle timeout. A quiet release command does not trigger it, because the peer sends keep-alives. */
const SILENCE_MS = 10 * 60_000;
/** A release command can run for an hour, and may first have to wait for those of earlier releases. */
const WITHIN_MS = 6 * 3_600_000;
const STARTING_MS_MAX = 6 * 60_000;

/**
 * Streams a release command's output from the beginning and waits for the result.
 * @throws CliError if the command fails
 */
export async function followRelease(
  context: Context,
  appPath: AppPath,
  made: ReleaseResource,
): Promise<ReleaseResource> {
  if (made.status !== 'pending' && made.status !== 'failed') return made;
  const { api, screen, world } = context;
  const path = `${appPath}/releases/${made.id}` as const;
  screen.note(
    made.output_stream_url === null ? 'Waiting for the previous release...' : 'Running release command...',
  );
  if (made.output_stream_url !== null) await showOutput(context, path);
  const ended = await whilePending(() => api.get(path), {
    everyMs: world.pollMs,
    withinMs: WITHIN_MS,
    lateMessage: `Timed out waiting for the release command of ${made.label}`,
    hint: 'See `kith releases -a APP`',
  });
  if (ended.status === 'succeeded') return ended;
  throw await explainVerdict(context, { tag: 'failed', release: ended });
}

/** Waits for the release command to start, then streams its output. */
async function showOutput(
  { api, screen, world }: Context,
  path: `${AppPath}/releases/${string}`,
): Promise<void> {
  const stream = await poll(
    async () => {
      const { output_stream_url, status } = await api.get(path);
      try {
        return output_stream_url === null
          ? null
          : await api.stream(output_stream_url, { timeoutMs: SILENCE_MS });
      } catch (error) {
        if (status === 'pending' && error instanceof ApiError && error.status === 404) return null;
        throw error;
      }
    },
    {
      everyMs: world.pollMs,
      withinMs: STARTING_MS_MAX,
      lateMessage: 'The release command has not been started',
    },
  );
  for await (const text of shownOutput(stream)) screen.output(text);
}
