import type { PeerFacts, Reach } from '../../facts.ts';
import { FORMAT } from '../../ledger/format.ts';
import type { PeerIdentity } from '../state.ts';

/** A peer's initial facts, with no dynos, blobs or measurements. */
export function firstFacts(identity: PeerIdentity): PeerFacts {
  const { name, version, arch, runtime, isolation, stacks = [], labels, capacity, run } = identity;
  return {
    name,
    version,
    format: identity.format ?? FORMAT,
    arch,
    runtime,
    isolation,
    stacks,
    ...(identity.oldInstallation === undefined ? {} : { oldInstallation: identity.oldInstallation }),
    ...(identity.hasStrangers && { hasStrangers: true }),
    ...(identity.gpus === undefined ? {} : { gpus: identity.gpus }),
    ...(identity.closesPorts === true && { closesPorts: true }),
    ...(identity.docker === undefined ? {} : { docker: identity.docker }),
    labels,
    ...reachOf(identity),
    capacity,
    run,
    sleep: {},
    peer: identity.signer.peer,
    incarnation: identity.incarnation,
    counter: 0,
    series: '',
    load: 0,
    draining: false,
    dynos: [],
    oneOffs: [],
    blobs: [],
    shy: [],
  };
}

function reachOf({
  addrs,
  hosts = [],
  forwarded,
  webPorts = [],
  portTally,
}: Reach): Pick<PeerFacts, keyof Reach> {
  return {
    addrs,
    hosts,
    ...(forwarded === undefined ? {} : { forwarded }),
    webPorts,
    ...(portTally === undefined ? {} : { portTally }),
  };
}
