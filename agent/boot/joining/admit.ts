import { timingSafeEqual } from 'node:crypto';
import { mustHaveNeededFormat } from '../../../src/api/hosts/needed-format.ts';
import { PlatformError } from '../../../src/errors.ts';
import { withoutLoopback } from '../../../src/place.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { JoinGrant, JoinRequest, Mesh } from '../../../src/interfaces/mesh.ts';
import type { Store } from '../../../src/interfaces/store.ts';
import { holdingsOf } from '../../../src/ledger/author-logs.ts';
import { opsBeyond } from '../../../src/hosts/sync/heights.ts';
import type { DataKeys } from '../../hosts/keys/data-keys.ts';
import { hashSecret } from '../../../src/peer/invite-token.ts';
import { BY_KITH } from '../../lib/by-kith.ts';
import type { PeerLoop } from '../../peer/peer-loop.ts';

/** A larger ledger is streamed. This much arrives within the join's time limit even at 100 kbit/s. */
const GRANT_BYTES_MAX = 256 * 1024;
/** Agents before format 5 take the ledger only as one response, within 30 s. */
const OLD_AGENT_OPS_MAX = 100_000;

type Parts = { localPeer: LocalPeer; loop: PeerLoop; mesh: Mesh; store: Store; keys: DataKeys };

/** Admits a peer that presents a valid invite. Returns the members and data keys, and the ledger if it is short. */
export async function admit(
  request: JoinRequest,
  { localPeer, loop, mesh, store, keys }: Parts,
): Promise<JoinGrant> {
  checkInvite(request, localPeer);
  if (request.canStream !== true) mustFitOldAgent(opsBeyond(holdingsOf(loop.state.logs)));
  const { peer, invite, name } = request;
  if (localPeer.view().members.get(peer)?.state !== 'member') {
    mustHaveNeededFormat(localPeer.view(), request);
    await localPeer.command({ type: 'member.admit', peer, invite, name }, BY_KITH);
  }
  const ops = await allOps(store, request.canStream === true ? GRANT_BYTES_MAX : Infinity);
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

function mustFitOldAgent(ops: number): void {
  if (ops <= OLD_AGENT_OPS_MAX) return;
  throw new PlatformError(
    'too_large',
    `Cannot join: the ledger has ${ops} ops, and this version of Kith can take only ${OLD_AGENT_OPS_MAX}`,
    {
      hint: 'Upgrade Kith on this host, then use the same invite',
    },
  );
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
