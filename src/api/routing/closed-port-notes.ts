import type { PeerStatus } from '../../interfaces/local-peer.ts';
import { servedClaims } from '../../ledger/published-ports/port-claims.ts';
import type { View } from '../../ledger/view.ts';
import { outsideText, publishCommand } from './published-port-text.ts';
import { publishedPortResource } from './published-port.ts';

/** A restored cluster's host is new to all its ports. Kith cannot tell whether the lost hosts were at home. */
export function closedPortNotes(view: View, peers: readonly PeerStatus[]): readonly string[] {
  return servedClaims(view)
    .map((claim) => publishedPortResource(view, claim, peers))
    .filter(({ admits }) => admits !== undefined && admits.closed_on.length > 0)
    .map(
      (port) =>
        `Port ${outsideText(port)} of ${port.app.name} is closed to the internet on this new host. To open it, run \`${publishCommand(port)}\``,
    );
}
