import { run, UNTIL_STUCK } from '../../../../outside/run.ts';
import { PlatformError } from '../../../../src/errors.ts';
import { freeBytesOf, reserveOf, RoomKeeper } from '../../../lib/files/keep-room.ts';
import { pause } from '../../../lib/waiting/pause.ts';
import { formatSize } from '../../../../src/lib/text/format-size.ts';

/** A test that a user asks for may take the disk's reserve down to this. */
const BY_HAND_MIB = 1_024;
const MEASURE_MS = 2_000;

/** `bytes` is what a test may use: the policy's budget, or less on a full disk. */
export type Limit = { readonly bytes: number; readonly budgetBytes: number };

/** The space that a test leaves free. */
export async function keptMiBOf(folder: string, isScheduled: boolean): Promise<number> {
  const { mib } = await reserveOf(folder);
  return isScheduled ? mib : Math.min(mib, BY_HAND_MIB);
}

/** Takes at most half of the disk's spare room. */
export async function usableBytes(folder: string, budgetBytes: number, keptMiB: number): Promise<number> {
  const spare = (await freeBytesOf(folder)) - keptMiB * 1024 ** 2;
  if (spare <= 0) throw new PlatformError('disk_full', 'The host has too little free disk space');
  return Math.min(budgetBytes, Math.floor(spare / 2));
}

export function overBudget(limit: Limit, neededBytes: number = limit.bytes): PlatformError {
  return new PlatformError(
    'disk_full',
    `The test needs more than the ${formatSize(limit.bytes)} of disk space that it may use. ${howToFit(limit, neededBytes)}`,
  );
}

/** Proposes twice the need, because the servers write too. */
export function howToFit({ bytes, budgetBytes }: Limit, neededBytes: number): string {
  if (bytes < budgetBytes) return "That is half of the host's spare room, so free some space there";
  const gib = Math.ceil((2 * Math.max(bytes, neededBytes)) / 1024 ** 3);
  return `Raise that with \`kith protection:set test-budget=${gib}GB\``;
}

/** Aborts `work` once the folder outgrows its limit. A server that loads a dump writes an unknown amount. */
export async function withinBudget<T>(
  folder: string,
  limit: Limit,
  keptMiB: number,
  work: (signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const stop = new AbortController();
  const watch = async (): Promise<void> => {
    for (let waitMs = MEASURE_MS; !stop.signal.aborted;) {
      await pause(waitMs, stop.signal);
      const startedAt = performance.now();
      // du also fails if a file vanishes, but still prints the sum.
      const said = await run('sh', ['-c', 'du -sk "$0" || true', folder], {
        ...UNTIL_STUCK,
        isGroup: true,
        signal: stop.signal,
      });
      if (Number.parseInt(said, 10) * 1024 > limit.bytes) throw overBudget(limit);
      waitMs = Math.max(MEASURE_MS, 10 * (performance.now() - startedAt));
    }
  };
  watch().catch((error: unknown) => stop.abort(error));
  try {
    return await new RoomKeeper(folder, keptMiB).watch((full) => work(AbortSignal.any([full, stop.signal])));
  } catch (error) {
    stop.signal.throwIfAborted();
    throw error;
  } finally {
    stop.abort();
  }
}
