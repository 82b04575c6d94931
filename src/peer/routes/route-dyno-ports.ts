import type { DynoPorts } from '../../ledger/traffic/rule-types.ts';
import { webPortsOf } from '../../ledger/traffic/web-ports-of.ts';
import type { View } from '../../ledger/view.ts';
import type { WantedSlot } from '../../dynos/placement/types.ts';
import type { RouteTable } from '../../network/routing/table.ts';
import type { PeerState } from '../state.ts';

/** The ports of the local web dynos that have TLS or several ports. */
export function dynoPortFields({ dynos, fold }: PeerState): Pick<RouteTable, 'dynoPorts'> {
  const entries = [...dynos.values()].flatMap(({ dyno, slot }) => {
    const ports = portsOfSlot(slot, fold.view);
    return ports === null ? [] : [[dyno, { ...ports, app: slot.app }] as const];
  });
  return entries.length === 0 ? {} : { dynoPorts: Object.fromEntries(entries) };
}

export function portsOfSlot({ app, type, format }: WantedSlot, { apps }: View): DynoPorts | null {
  const rules = type === 'web' ? apps.get(app)?.routing : undefined;
  const ports = rules === undefined ? null : webPortsOf(rules);
  // A slug may run as a process. The other ports at its address then belong to the host's programs.
  return ports === null || format === 'image' ? ports : { ...ports, https: null, others: {} };
}
