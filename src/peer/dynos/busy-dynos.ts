import { isChecked } from '../../dynos/life/health.ts';
import { nextDynoWake } from '../../dynos/life/life.ts';
import type { DynoLife } from '../../dynos/life/types.ts';
import type { PeerState } from '../state.ts';
import { fromChunks, fromMap, joined, valuesWhere } from '../../lib/collections/from-values.ts';
import { needsGuard } from '../../lib/limits/needs-lease.ts';

type BusyDynos = {
  readonly crashed: readonly DynoLife[];
  readonly leased: readonly DynoLife[];
  /** The dynos whose health checks run now. */
  readonly checked: readonly DynoLife[];
  /** The first timer of a dyno that has not crashed, in mono ms. */
  readonly wakeAt: number;
};

const busyChunks = fromChunks(
  (lives: readonly DynoLife[]): BusyDynos & { readonly changing: readonly DynoLife[] } => {
    const changing: DynoLife[] = [];
    const crashed: DynoLife[] = [];
    const leased: DynoLife[] = [];
    const checked: DynoLife[] = [];
    let wakeAt = Infinity;
    for (const life of lives) {
      if (needsGuard(life.slot)) leased.push(life);
      if (isChecked(life)) checked.push(life);
      if (life.state.tag === 'up' && life.next === undefined) continue;
      changing.push(life);
      if (life.state.tag === 'crashed') crashed.push(life);
      else wakeAt = Math.min(wakeAt, nextDynoWake(life));
    }
    return { changing, crashed, leased, checked, wakeAt };
  },
);

export const busyIn: (dynos: ReadonlyMap<unknown, DynoLife>) => BusyDynos = fromMap(
  (dynos: ReadonlyMap<unknown, DynoLife>) => {
    const chunks = busyChunks(dynos);
    return {
      crashed: joined(chunks.map(({ crashed }) => crashed)),
      leased: joined(chunks.map(({ leased }) => leased)),
      checked: joined(chunks.map(({ checked }) => checked)),
      wakeAt: Math.min(...chunks.map(({ wakeAt }) => wakeAt)),
    };
  },
);

/** The dynos that are not up, or wait for the next slug. In a cold boot, that is nearly all. */
export function changingDynos({ dynos }: PeerState): readonly DynoLife[] {
  return joined(busyChunks(dynos).map(({ changing }) => changing));
}

/** Includes every dyno whose timer is due. */
export function maybeDueDynos({ dynos }: PeerState, now: number): readonly DynoLife[] {
  const { crashed, wakeAt } = busyIn(dynos);
  if (now < wakeAt) return crashed;
  return joined(busyChunks(dynos).map((chunk) => (now < chunk.wakeAt ? chunk.crashed : chunk.changing)));
}

/** The local dynos that may have a timer or a lease. A step need not look at the others. */
export function busyDynos({ dynos }: PeerState): BusyDynos {
  return busyIn(dynos);
}

/** The dynos that run until their replacement's slug is here, and the singletons that fetch their own. */
export const awaitingSlugs: (dynos: ReadonlyMap<unknown, DynoLife>) => readonly DynoLife[] = valuesWhere(
  ({ next, slot, state }: DynoLife) =>
    next !== undefined || (slot.singleton === true && state.tag === 'fetching'),
);

export const withVolumes: (dynos: ReadonlyMap<unknown, DynoLife>) => readonly DynoLife[] = valuesWhere(
  ({ slot }: DynoLife) => slot.volumes.length > 0,
);
