import { Readable } from 'node:stream';
import { streamOutput } from '../../../../outside/run.ts';
import { messageOf } from '../../../../src/errors.ts';
import { CliError } from '../../line/cli-error.ts';
import type { World } from '../../line/world.ts';

const RUN_MS_MAX = 12 * 3_600_000;

/** Like `streamOutput`, with an error for the user. */
export async function* programOutput(
  program: string,
  args: readonly string[],
  env: World['env'],
  source?: AsyncIterable<Uint8Array>,
): AsyncGenerator<Buffer> {
  const input = source && Readable.from(source, { objectMode: false });
  try {
    yield* streamOutput(program, args, {
      env,
      input: input ?? '',
      withinMs: RUN_MS_MAX,
      killSignal: 'SIGTERM',
    });
  } catch (cause) {
    throw new CliError(messageOf(cause).replaceAll('\n', ' '), { cause });
  } finally {
    input?.destroy();
  }
}
