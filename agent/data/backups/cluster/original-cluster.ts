import { peerRef } from '../../../../src/api/peer-names.ts';
import type { PeerId } from '../../../../src/ids.ts';
import { nextStanding } from '../../../../src/ledger/settings/standing.ts';
import type { View } from '../../../../src/ledger/view.ts';
import { BY_KITH } from '../../../lib/by-kith.ts';
import type { Chore } from '../../../lib/chores/chore-types.ts';
import type { BackupParts } from '../parts.ts';
import type { RestoreRecord } from './restore-record.ts';

type Hosts = RestoreRecord['hosts'];

const LOOK_MS = 5_000;
const PORT_MS = 3_000;
/** Bounds the open sockets in a large cluster. */
const HOSTS_MAX = 16;

/** What shows that the cluster of a backup still runs, as a clause. Null if nothing does. */
export async function signOfOriginal(parts: BackupParts, view: View, hosts: Hosts): Promise<string | null> {
  const [alive] = await answering(parts, hosts.slice(0, HOSTS_MAX));
  if (alive !== undefined) return `the original host "${peerRef(view, alive).name}" answers`;
  // Hosts may have new addresses, and older backups name none.
  for (const address of view.addresses.keys())
    if (await parts.isAddressAnswered(address).catch(() => false))
      return `the floating address ${address} is in use`;
  return null;
}

/** Turns a provisional cluster into a rehearsal if the original returns. */
export function originalWatch(parts: BackupParts, record: RestoreRecord): Chore {
  const { localPeer, log } = parts;
  const isDue = (): boolean => localPeer.view().standing === 'provisional';
  const hosts = record.hosts.slice(0, HOSTS_MAX);
  return {
    name: 'look for the original cluster',
    isDue,
    everyMs: LOOK_MS,
    async run(signal) {
      const alive = await answering(parts, hosts);
      const standing = nextStanding(alive.length, hosts.length, Date.now() - record.at);
      if (standing === 'provisional' || signal.aborted || !isDue()) return;
      if (standing === 'rehearsal')
        log.warn({ peers: alive }, 'the original cluster is back, so this one is now a rehearsal');
      await localPeer.command({ type: 'cluster.standing', standing }, BY_KITH);
    },
  };
}

async function answering(parts: BackupParts, hosts: Hosts): Promise<readonly PeerId[]> {
  const { localPeer, mesh } = parts;
  // A new host may have taken an old one's address.
  const taken = new Set(localPeer.peers().flatMap(({ facts }) => facts?.addrs.mesh ?? []));
  const ifOpen = async (addr: string): Promise<readonly string[]> => {
    const [, , host = '', , port] = addr.split('/');
    return !taken.has(addr) &&
      (await mesh.probePort(host, Number(port), PORT_MS).catch(() => null)) === 'open'
      ? [addr]
      : [];
  };
  const found = hosts.map(async ({ peer, addrs }): Promise<readonly PeerId[]> => {
    if (localPeer.view().members.get(peer)?.state === 'member') return [];
    const open = (await Promise.all(addrs.map(ifOpen))).flat();
    return open.length > 0 && (await parts.isPeerAt(peer, open)) ? [peer] : [];
  });
  return (await Promise.all(found)).flat();
}
