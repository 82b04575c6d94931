/* A host that lacks one of the cluster's ports is a worse holder: another program may answer there instead. */

import type { PeerFacts, PortTally } from '../../facts.ts';
import type { WebPortReport } from '../../interfaces/router.ts';
import { servedClaims } from '../../ledger/published-ports/port-claims.ts';
import { overlaps, rangeKey } from '../../ledger/published-ports/port-range.ts';
import type { View } from '../../ledger/view.ts';
import { listPorts } from '../../ledger/web-ports/web-port-types.ts';
import type { PublishedReport, RangeReport } from '../routing/published/report-types.ts';

type Ports = Pick<View, 'apps' | 'webPorts'>;

export type HostPorts = {
  /** The web ports that the router is asked to open. */
  readonly wanted: readonly number[];
  /** The agent's own TCP ports, which the router never takes. */
  readonly reserved: readonly number[];
  readonly webPorts: WebPortReport;
  readonly published: PublishedReport | null;
};

export function tallyPorts(view: Ports, { wanted, reserved, webPorts, published }: HostPorts): PortTally {
  const web = listPorts(view.webPorts).flatMap((port) => {
    if (webPorts.listening.includes(port)) return true;
    return !wanted.includes(port) || webPorts.failed.some((each) => each.port === port) ? false : [];
  });
  const ranges = servedClaims(view).flatMap(({ port }) => {
    if (reserved.some((first) => overlaps(port, { protocol: 'tcp', first, count: 1 }))) return false;
    const report = published?.ranges[rangeKey(port)];
    return report === undefined ? [] : isOpen(report);
  });
  const results = [...web, ...ranges];
  return { tried: results.length, closed: results.filter((result) => !result).length };
}

/** A program on single addresses leaves the floating ones free. One on `0.0.0.0` leaves only IPv6. */
function isOpen({ open, failures }: RangeReport): boolean {
  return failures.length === 0 || open.some((address) => !address.includes(':'));
}

/** How many of the cluster's ports and ranges a peer lacks. Null until it has tried them all. */
export function closedPorts(view: Ports, { portTally }: Pick<PeerFacts, 'portTally'>): number | null {
  const { tried, closed } = portTally ?? { tried: 0, closed: 0 };
  return tried === listPorts(view.webPorts).length + servedClaims(view).length ? closed : null;
}
