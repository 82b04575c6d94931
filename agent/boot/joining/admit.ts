import { timingSafeEqual } from 'node:crypto';
import { PlatformError } from '../../../src/errors.ts';
import { withoutLoopback } from '../../../src/place.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { JoinGrant, JoinRequest, Mesh } from '../../../src/interfaces/mesh.ts';
import type { Store } from '../../../src/interfaces/store.ts';
import { holdingsOf } from '../../../src/ledger/author-logs.ts';
import type { DataKeys } from '../../hosts/keys/data-keys.ts';
import { hashSecret } from '../../../src/peer/invite-token.ts';
import { BY_KITH } from '../../lib/by-kith.ts';
import type { PeerLoop } from '../../peer/peer-loop.ts';
import { mustHaveClusterFormat } from '../../../src/ledger/cluster/must-have-cluster-format.ts';

/** A larger ledger is streamed. This much arrives within the join's time limit even at 100 kbit/s. */
const GRANT_BYTES_MAX = 256 * 1024;

type Parts = { localPeer: LocalPeer; loop: PeerLoop; mesh: Mesh; store: Store; keys: DataKeys };

/** Admits a peer that presents a valid invite. Returns the members and data keys, and the ledger if it is short. */
export async function admit(
  request: JoinRequest,
  { localPeer, loop, mesh, store, keys }: Parts,
): Promise<JoinGrant> {
  checkInvite(request, localPeer);
  const { peer, invite, name } = request;
  if (localPeer.view().members.get(peer)?.state !== 'member') {
    mustHaveClusterFormat(localPeer.view(), request.format);
    await localPeer.command({ type: 'member.admit', peer, invite, name }, BY_KITH);
  }
  const ops = await allOps(store, GRANT_BYTES_MAX);
  const members = localPeer
    .peers()
    .filter((status) => status.peer !== peer)
    .map((status) => ({
      peer: status.peer,
      addrs: status.peer === localPeer.self ? mesh.addrs() : withoutLoopback(status.facts?.addrs.mesh ?? []),
    }));
  const grant = { cluster: localPeer.view().cluster ?? '', members, keys: keys.export() };
  if (ops !== null) return { ...grant, ops };
  return { ...grant, ops: [], ledger: { inviter: localPeer.self, heights: holdingsOf(loop.state.logs) } };
}

/** Null if the ops exceed `bytesMax`. */
async function allOps(store: Store, bytesMax: number): Promise<readonly Uint8Array[] | null> {
  const ops: Uint8Array[] = [];
  let bytes = 0;
  for await (const op of store.all(() => {})) {
    bytes += op.length;
    if (bytes > bytesMax) return null;
    ops.push(op);
  }
  return ops;
}

/** Errors can safely distinguish wrong, used and expired invites, because the token is too long to guess. */
function checkInvite({ peer, invite, secret }: JoinRequest, localPeer: LocalPeer): void {
  const known = localPeer.view().invites.get(invite);
  const again = { hint: 'Create a new invite on a host in the cluster: kith invite' };
  if (known === undefined) throw new PlatformError('bad_invite', 'Cannot join: the invite is unknown', again);
  if (!timingSafeEqual(Buffer.from(hashSecret(secret)), Buffer.from(known.secretHash))) {
    throw new PlatformError('bad_invite', 'Cannot join: the invite token is not valid', again);
  }
  if (known.usedBy !== null && known.usedBy !== peer) {
    throw new PlatformError('bad_invite', 'Cannot join: this invite has been used', again);
  }
  if (known.expiresAt < Date.now()) {
    const at = new Date(known.expiresAt).toISOString();
    throw new PlatformError('bad_invite', `Cannot join: this invite expired at ${at}`, again);
  }
}
