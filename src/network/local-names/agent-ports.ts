import { PlatformError } from '../../errors.ts';
import type { PeerFacts } from '../../facts.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import { listPorts, type WebPorts } from '../../ledger/web-ports/web-port-types.ts';
import { parsePlace, placeOfMultiaddr } from '../../place.ts';

/** The ports of an agent's API and of its links. A router that took one during a restart would keep the agent from starting. */
export function agentPorts({ addrs }: Pick<PeerFacts, 'addrs'>): readonly number[] {
  const places = [parsePlace(addrs.api), parsePlace(addrs.proxy), ...addrs.mesh.map(placeOfMultiaddr)];
  return places.flatMap((place) => place?.port ?? []);
}

export function mustBeFreeOfKith(ports: WebPorts, statuses: readonly PeerStatus[]): void {
  for (const { facts } of statuses) {
    const port = facts && agentPorts(facts).find((each) => listPorts(ports).includes(each));
    if (facts === null || port == null) continue;
    throw new PlatformError(
      'conflict',
      `Cannot serve apps on port ${port}: the agent on "${facts.name}" uses it`,
      {
        hint: 'Choose other ports, such as web-ports=80,443',
      },
    );
  }
}
