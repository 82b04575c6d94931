import { webPortsOf } from '../ledger/traffic/web-ports-of.ts';
import type { RouteTable } from '../routing/table.ts';
import type { PeerState } from './state.ts';

/** The ports of the local web dynos that have TLS or several ports. */
export function dynoPortFields({ dynos, fold }: PeerState): Pick<RouteTable, 'dynoPorts'> {
  const entries = [...dynos.values()].flatMap(({ dyno, slot }) => {
    const rules = slot.type === 'web' ? fold.view.apps.get(slot.app)?.routing : undefined;
    const ports = rules === undefined ? null : webPortsOf(rules);
    if (ports === null) return [];
    // A slug may run as a process. The other ports at its address then belong to the host's programs.
    const own = slot.format === 'image' ? ports : { ...ports, https: null, others: {} };
    return [[dyno, { ...own, app: slot.app }] as const];
  });
  return entries.length === 0 ? {} : { dynoPorts: Object.fromEntries(entries) };
}
