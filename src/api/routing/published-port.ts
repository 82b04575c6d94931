import type { PeerStatus } from '../../interfaces/local-peer.ts';
import { insideOf } from '../../ledger/published-ports/inside-port.ts';
import { hasJoinedLater, portAccess } from '../../ledger/published-ports/port-access.ts';
import { withInherited } from '../../ledger/pipelines/review-rules.ts';
import type { View } from '../../ledger/view.ts';
import { type PortClaim } from '../../ledger/published-ports/port-claims.ts';
import type { Protocol } from '../../ledger/published-ports/published-types.ts';
import { appRef, type AppRef } from '../app.ts';
import { isoTime } from '../../lib/text/iso-time.ts';
import type { ProblemResource } from '../../monitoring/problems/problem-types.ts';
import { dynosByApp } from '../../lib/reports/dynos-by-app.ts';

/** A range of ports that every host accepts for a process type. */
export type PublishedPortResource = {
  readonly app: AppRef;
  readonly type: string;
  readonly protocol: Protocol;
  /** The first outside port. */
  readonly port: number;
  readonly count: number;
  /** The dyno's port for `port`. Null for its $PORT. */
  readonly inside: number | null;
  readonly proxy_protocol: boolean;
  /** `app`, `everyone`, or the port's own networks. Null for a port from before Kith 0.25, which ignores the app's rules. */
  readonly allow?: string | null;
  /** Whom it admits now. Absent from Kith 0.24.0, whose ports admit everyone. */
  readonly admits?: {
    /** A client must be in each of these lists of networks. */
    readonly allow: readonly (readonly string[])[];
    readonly deny: readonly string[];
    /** The rented servers that joined after the port was published. There it admits only clients at home. */
    readonly closed_on: readonly string[];
  };
  /** `conflict`: an overlapping range was published first, during a partition. This one has no effect. */
  readonly state: 'published' | 'conflict';
  readonly dynos: { readonly up: number; readonly wanted: number };
  readonly created_at: string;
};

/** The response to publishing, with what the hosts found when they tried to listen. */
export type PublishResult = PublishedPortResource & { readonly problems: readonly ProblemResource[] };

export function publishedPortResource(
  view: View,
  { app, port, lostTo }: PortClaim,
  peers: readonly PeerStatus[],
): PublishedPortResource {
  const { type, protocol, first, count } = port;
  const inside = insideOf(app, port);
  const up = peers
    .filter(({ verdict }) => verdict !== 'down' && verdict !== 'gone')
    .flatMap(({ facts }) => (facts && dynosByApp(facts).get(app.id)) ?? [])
    .filter((dyno) => dyno.type === type && dyno.phase === 'up')
    .filter((dyno) => inside !== null || dyno.port !== null);
  const { allow, deny } = portAccess(withInherited(view, app), port);
  const closed = peers.flatMap(({ verdict, facts }) =>
    verdict !== 'gone' && facts?.hasStrangers === true && hasJoinedLater(view, port, facts.peer)
      ? facts.name
      : [],
  );
  return {
    app: appRef(app),
    type,
    protocol,
    port: first,
    count,
    inside,
    proxy_protocol: port.hasProxyProtocol,
    allow: port.allow ?? null,
    admits: { allow, deny, closed_on: closed.toSorted() },
    state: lostTo === null ? 'published' : 'conflict',
    dynos: { up: up.length, wanted: app.formation.get(type)?.quantity ?? 0 },
    created_at: isoTime(port.since),
  };
}
