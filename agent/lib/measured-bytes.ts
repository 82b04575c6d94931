import { backOffMs, NO_JITTER, type BackOff } from '../../src/back-off.ts';
import type { Volumes } from '../../src/interfaces/volumes.ts';
import type { OwnedVolume } from '../../src/ledger/volumes/tied-volumes.ts';
import { pause } from './waiting/pause.ts';

const LOOKS: BackOff = { firstMs: 250, maxMs: 5_000 };
/** Enough for some million names on a hard disk. */
const MEASURING_MS = 2 * 3_600_000;

/** Waits while the volume's host measures it. Null if the size stays unknown. */
export async function measuredBytes(
  volumes: Pick<Volumes, 'status'>,
  { app, volume }: OwnedVolume,
  signal: AbortSignal,
): Promise<number | null> {
  const deadline = performance.now() + MEASURING_MS;
  for (let looks = 1; performance.now() < deadline; looks += 1) {
    const status = await volumes.status({ app: app.id, volume: volume.id }).catch(() => null);
    if (status?.isMeasuring !== true) return status?.bytes ?? null;
    await pause(backOffMs(LOOKS, looks, NO_JITTER), signal);
    signal.throwIfAborted();
  }
  return null;
}
