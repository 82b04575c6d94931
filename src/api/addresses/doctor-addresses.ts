import type { Problem } from '../../examination.ts';
import { obstacleHint } from '../../floating/obstacles.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import { isRehearsal } from '../../ledger/safeguards/standing.ts';
import type { View } from '../../ledger/view.ts';
import { addressResource, type AddressResource } from './address.ts';

export function addressProblems(view: View, statuses: readonly PeerStatus[]): readonly Problem[] {
  if (isRehearsal(view)) return [];
  const all = [...view.addresses.values()].map((floating) => addressResource(view, statuses, floating));
  return [...all.flatMap((one) => holderProblem(one) ?? []), ...hostProblems(all)];
}

function holderProblem({ address, state, holder, standbys }: AddressResource): Problem | null {
  if (state === 'vacant') {
    return {
      id: 'address_not_held',
      about: address,
      severity: 'error',
      message: `No host holds the floating address ${address}`,
      hint: 'See why with `kith addresses`',
    };
  }
  if (holder === null) {
    return {
      id: 'address_taken',
      about: address,
      severity: 'error',
      message: `The floating address ${address} answers, but no live peer holds it`,
      hint: "Start any agent that is down. If none is, another device has the address: keep it out of your DHCP server's range",
    };
  }
  if (state === 'answering') {
    return {
      id: 'address_without_agent',
      severity: 'warning',
      message: `${address} still answers, but the agent of its holder "${holder.name}" does not. Routes there may be outdated`,
      hint: 'This is normal while that agent restarts. If it has stopped, start it, or a standby takes the address within three minutes',
    };
  }
  if (standbys.length > 0) return null;
  return {
    id: 'address_without_standby',
    severity: 'warning',
    message: `Only "${holder.name}" can hold ${address}, so the address would fail with that host`,
    hint: 'See why with `kith addresses`, or add a host on that network',
  };
}

/** One problem for each host and fault, however many addresses it affects. */
function hostProblems(all: readonly AddressResource[]): readonly Problem[] {
  const found = all.flatMap(({ address, unable }) => unable.map((one) => ({ ...one, address })));
  return [...Map.groupBy(found, ({ peer, obstacle }) => `${peer.id} ${obstacle}`).values()].flatMap(
    (same) => {
      const [first] = same;
      if (first === undefined) return [];
      const hint =
        first.obstacle === 'old-agent' ? 'Run `kith upgrade PACKAGE`' : obstacleHint(first.obstacle);
      if (hint === null) return [];
      const addresses = same.map(({ address }) => address).join(', ');
      const message = `"${first.peer.name}" cannot hold ${addresses}: it ${first.reason}`;
      return [{ id: 'address_host_unable', severity: 'warning' as const, message, hint }];
    },
  );
}
