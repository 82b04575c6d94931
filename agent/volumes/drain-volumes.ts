import type { Logger } from 'pino';
import { backOffMs } from '../../src/back-off.ts';
import type { VolumeId } from '../../src/ids.ts';
import type { Volumes } from '../../src/interfaces/volumes.ts';
import { drainMoves } from '../../src/peer/mirror-moves.ts';
import type { PeerState } from '../../src/peer/state.ts';
import { movedTogether } from '../../src/volumes/move-rules.ts';
import { pause } from '../lib/waiting/pause.ts';
import type { Tasks } from '../lib/waiting/tasks.ts';
import type { Setbacks } from '../../src/interfaces/setbacks.ts';

/** A failed move may have stopped the dynos for nothing. */
const AGAIN = { firstMs: 3_000, maxMs: 10 * 60_000 };

type Parts = {
  readonly state: () => PeerState;
  readonly volumes: Pick<Volumes, 'move'>;
  readonly closing: AbortSignal;
  readonly stopping: AbortSignal;
  readonly tasks: Tasks;
  readonly setbacks: Setbacks;
  readonly log: Logger;
};

/** Returns a function for each change of state, which moves a draining peer's volumes to their mirrors. */
export function drainVolumes({ state, volumes, closing, stopping, tasks, setbacks, log }: Parts): () => void {
  const busy = new Set<VolumeId>();
  const failures = new Map<VolumeId, number>();
  const follow = (): void => {
    for (const { to, ...owned } of closing.aborted ? [] : drainMoves(state())) {
      const volume = owned.volume.id;
      if (movedTogether(state().fold.view, owned).some((tied) => busy.has(tied.volume.id))) continue;
      busy.add(volume);
      const work = { kind: 'volume', key: `volume/${volume}/move` } as const;
      tasks.run('drain a volume', async () => {
        try {
          await volumes.move({ app: owned.app.id, volume }, to);
          failures.delete(volume);
          setbacks.succeeded(work);
        } catch (err) {
          const count = (failures.get(volume) ?? 0) + 1;
          failures.set(volume, count);
          log.warn({ volume, peer: to, err }, 'failed to move a volume to its mirror');
          setbacks.failed(work, err);
          // A shutdown is the last chance to move.
          const until = stopping.aborted ? closing : AbortSignal.any([closing, stopping]);
          await pause(backOffMs(AGAIN, count, Math.random()), until);
        }
        busy.delete(volume);
        follow();
      });
    }
  };
  return follow;
}
