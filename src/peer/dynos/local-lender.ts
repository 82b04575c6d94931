import type { DynoSpec } from '../../interfaces/runtime.ts';
import { type Lender, lenderOf } from '../../ledger/containers/network-mode.ts';
import { withoutGuess } from '../../ledger/containers/without-guess.ts';
import { isOfType } from '../../dynos/placement/shared-networks.ts';
import type { PeerState } from '../state.ts';
import { awaitsMigration } from '../../ledger/settings/fold-settings.ts';
import type { DynoLife } from '../../dynos/life/types.ts';
import type { AppId, DynoId, ProcessType } from '../../ids.ts';

/** Names the local dyno whose network a sidecar joins. Without one, the runtime refuses to start the sidecar. */
export function withLocalLender(
  { dynos, fold }: PeerState,
  part: Pick<DynoSpec, 'container'>,
): Pick<DynoSpec, 'container' | 'lender'> {
  const wanted = lenderOf(part.container);
  if (wanted === undefined || !part.container) return part;
  const life = lenderIn(dynos, wanted);
  if (life === undefined) return part;
  const lender = { dyno: life.dyno, isChecked: life.slot.checks !== undefined };
  if (!lender.isChecked) return { container: withoutGuess(part.container), lender };
  if (!awaitsMigration(fold.view, 'wait-for-tunnels')) return { ...part, lender };
  return { container: { needsTunnel: false, ...part.container }, lender };
}

type Sidecar = {
  readonly dyno: DynoId;
  readonly app: AppId;
  readonly type: ProcessType;
  readonly lender: DynoId;
};

/** The local sidecars whose `tunnel=false` a migration wrote. */
export function guessedSidecars({ dynos, fold }: PeerState): readonly Sidecar[] {
  return [...dynos.values()].flatMap(({ dyno, slot: { app, type }, state }) => {
    const container = fold.view.apps.get(app)?.containers.get(type);
    if (container?.settings.isTunnelGuessed !== true || state.tag !== 'up') return [];
    const wanted = lenderOf(container);
    const lender = wanted && lenderIn(dynos, wanted)?.dyno;
    return lender === undefined ? [] : { dyno, app, type, lender };
  });
}

function lenderIn(dynos: PeerState['dynos'], wanted: Lender): DynoLife | undefined {
  return dynos.values().find(({ slot, state }) => isOfType(slot, wanted) && state.tag === 'up');
}
