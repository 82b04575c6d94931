import type { DynoSpec } from '../../interfaces/runtime.ts';
import { lenderOf } from '../../ledger/containers/network-mode.ts';
import { isOfType } from '../../dynos/placement/shared-networks.ts';
import type { PeerState } from '../state.ts';
import { awaitsMigration } from '../../ledger/settings/fold-settings.ts';

/** Names the local dyno whose network a sidecar joins. Without one, the runtime refuses to start the sidecar. */
export function withLocalLender(
  { dynos, fold }: PeerState,
  part: Pick<DynoSpec, 'container'>,
): Pick<DynoSpec, 'container' | 'lender'> {
  const wanted = lenderOf(part.container);
  if (wanted === undefined) return part;
  const life = dynos.values().find(({ slot, state }) => isOfType(slot, wanted) && state.tag === 'up');
  if (life === undefined) return part;
  const lender = { dyno: life.dyno, isChecked: life.slot.checks !== undefined };
  if (!lender.isChecked || !part.container || !awaitsMigration(fold.view, 'wait-for-tunnels'))
    return { ...part, lender };
  return { container: { needsTunnel: false, ...part.container }, lender };
}
