import { decode, encode } from '@ipld/dag-cbor';
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import type { Logger } from 'pino';
import { moveDurably, replaceFileSync } from '../../../outside/replace.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { PeerId } from '../../../src/ids.ts';
import { decodeOp } from '../../../src/ledger/codec.ts';
import type { Joined, LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { JoinGrant, Mesh } from '../../../src/interfaces/mesh.ts';
import type { Store } from '../../../src/interfaces/store.ts';
import { FORMAT } from '../../../src/ledger/format.ts';
import type { DataKeys } from '../../hosts/keys/data-keys.ts';
import { readSecretFile } from '../../lib/files/secret-file.ts';
import { openMesh } from '../../hosts/mesh/mesh.ts';
import { parseInvite } from '../../../src/peer/invite-token.ts';
import type { Joining } from '../../hosts/sync/copy-ledger.ts';
import { type DataDir, writeSeed } from '../data-dir.ts';
import { randomId, type ListenPorts } from '../past.ts';
import { isUnused } from '../../../src/peer/fresh-keys.ts';
import { eraseIdentity, hasUserFiles } from './fresh-start.ts';
import { isKeyCopied, noteKeyOrigin } from './key-origin.ts';
import { useStagedLedger } from './staged-ledger.ts';
import { STREAMED_JOIN } from '../../../src/previous-release.ts';

const JOIN_MS = 30_000;
export const ANSWER_FIRST_MS = 200;

type RejoinParts = {
  readonly localPeer: LocalPeer;
  readonly mesh: Mesh;
  readonly store: Store;
  readonly dir: DataDir;
  readonly name: string;
  readonly startOver: (how: 'leave' | 'stay') => void;
  readonly log: Logger;
  readonly hasLogin?: boolean;
};

/** Requests admission from the peer that created the invite token. */
export async function askToJoin(mesh: Mesh, token: string, name: string): Promise<JoinGrant> {
  const { addrs, invite, secret } = parseInvite(token);
  try {
    const request = { invite, secret, name, format: FORMAT, ...STREAMED_JOIN };
    return await mesh.join(addrs, request, AbortSignal.timeout(JOIN_MS));
  } catch (cause) {
    if (cause instanceof PlatformError) throw cause;
    throw new PlatformError('unavailable', `Cannot join: no response from ${addrs.join(', ')}`, {
      hint: 'Check that the agent is running there and that its mesh port is reachable from this host',
      cause,
    });
  }
}

/** Stores the ledger, data keys and member addresses received on joining. `finishJoin` fetches a long ledger. */
export async function applyGrant(grant: JoinGrant, store: Store, keys: DataKeys): Promise<void> {
  keys.add(grant.keys);
  const addresses = Object.fromEntries(grant.members.map(({ peer, addrs }) => [peer, addrs]));
  const { cluster, members, ledger } = grant;
  const joining: Joining | null = ledger === undefined ? null : { cluster, members, ...ledger };
  const records = { cluster, addresses, joining };
  await store.append(
    grant.ops.map((bytes) => decodeOp(bytes)),
    records,
  );
}

/**
 * Joins a running peer to the token's cluster. The peer must be alone and have no apps, unless it is returning to a
 * cluster that removed it or found it to be a copy. A copied card joins with a new key. Calls `startOver` after admission.
 */
export async function rejoinWith(token: string, parts: RejoinParts): Promise<Joined> {
  const { localPeer, mesh, store, dir, name, startOver, log, hasLogin = false } = parts;
  const view = localPeer.view();
  const isCopy = localPeer.twins().copyOf !== null;
  const isOut = isCopy || view.members.get(localPeer.self)?.state === 'removed';
  const { cluster, invite, addrs } = parseInvite(token);
  const isSame = cluster === view.cluster;
  // An invite in this peer's name that it has never made comes from another copy of its card.
  const isFromTwin =
    addrs.some((addr) => addr.endsWith(`/p2p/${localPeer.self}`)) && !view.invites.has(invite);
  // Joining another cluster discards the ledger anyway.
  const isCopiedCard =
    !isOut &&
    (isFromTwin || isKeyCopied(dir.path)) &&
    (!isSame || isUnused(view, null)) &&
    !hasUserFiles(dir);
  const isReturning = isOut && isSame;
  if (isSame && !isOut && !isCopiedCard) {
    throw new PlatformError('conflict', 'This host is already a member of that cluster', {
      hint: 'See `kith peers`. Run `kith join TOKEN` on the host that you want to add',
    });
  }
  if (!isReturning && (localPeer.peers().length > 1 || view.names.size > 0)) {
    throw new PlatformError('conflict', 'Cannot join: this host already has apps or other hosts', {
      hint: 'Start an agent with a fresh data directory: kith agent --data DIR --join TOKEN',
    });
  }
  const ports: Partial<ListenPorts> = (await store.getRecord('ports')) ?? {};
  const seed = isCopy || isCopiedCard ? await seedFor(invite, store) : null;
  const grant = seed === null ? await askToJoin(mesh, token, name) : await joinAs(seed, token, name, log);
  saveGrant(dir.grant, {
    grant,
    ports,
    isReturning,
    seed,
    ...(isCopiedCard && { card: { keepsToken: hasLogin } }),
  });
  // Respond to the client first. A copy also stops its router and keeper, which use the original host's identity.
  setTimeout(() => startOver(seed === null ? 'stay' : 'leave'), ANSWER_FIRST_MS);
  return { takesFreshKeys: seed !== null };
}

/** Restarts the agent with the ledger of a restored cluster, as if it had joined that cluster. */
export async function adoptCluster(
  grant: JoinGrant,
  staged: string,
  { store, dir, startOver }: Pick<RejoinParts, 'store' | 'dir' | 'startOver'>,
): Promise<void> {
  saveGrant(dir.grant, { grant, staged, ports: (await store.getRecord('ports')) ?? {} });
  setTimeout(() => startOver('stay'), ANSWER_FIRST_MS);
}

/**
 * Whether a peer of another cluster runs at one of these addresses. Agents of every version prove their identity before
 * they refuse an empty invite. A separate mesh with a new key asks, so that no ops can pass between the clusters.
 */
export async function isPeerAt(peer: PeerId, addrs: readonly string[], log: Logger): Promise<boolean> {
  await using mesh = await openMesh({
    seed: randomBytes(32),
    listen: [],
    log: log.child({}, { level: 'error' }),
    mdns: null,
  });
  const request = { invite: '', secret: '', name: '' };
  return await mesh
    .join(
      addrs.map((addr) => `${addr}/p2p/${peer}`),
      request,
      AbortSignal.timeout(JOIN_MS),
    )
    .then(
      () => true,
      (error: unknown) => error instanceof PlatformError && error.code === 'bad_invite',
    );
}

/** An invite admits only one key, so a join that is repeated after a kill must offer the same one. */
async function seedFor(invite: string, store: Store): Promise<Uint8Array> {
  const known = (await store.getRecord('nextKey')) as { invite: string; seed: Uint8Array } | null | undefined;
  if (known?.invite === invite) return known.seed;
  const seed = randomBytes(32);
  await store.putRecord('nextKey', { invite, seed });
  return seed;
}

/** Joins with a new key, so that the members see a new host. */
async function joinAs(seed: Uint8Array, token: string, name: string, log: Logger): Promise<JoinGrant> {
  await using mesh = await openMesh({ seed, listen: ['/ip4/127.0.0.1/tcp/0'], log, mdns: null });
  return await askToJoin(mesh, token, name);
}

/** State carried across the restart after a join. Includes the ports, because users already rely on them. */
type SavedGrant = {
  readonly grant: JoinGrant;
  readonly ports: Partial<ListenPorts>;
  /** The peer was a member of this cluster before, so its earlier ops are part of the ledger. */
  readonly isReturning?: boolean;
  /** The staged ledger of a restored cluster. The grant then has only the ops that follow it. */
  readonly staged?: string;
  /** The new key that the peer was admitted with, if it has to give up its old one. */
  readonly seed?: Uint8Array | null;
  /** The host is a copied card without apps, so it also gives up its data keys. */
  readonly card?: { readonly keepsToken: boolean };
};

/**
 * An agent restarts after joining another cluster. Saving the grant lets the next start find it, even after a crash.
 */
function saveGrant(path: string, saved: SavedGrant): void {
  replaceFileSync(path, Buffer.from(encode(saved)).toString('base64'));
}

export async function takeSavedGrant(dir: DataDir): Promise<SavedGrant | null> {
  const saved = readGrant(dir.grant);
  // The cluster that this peer founded had no apps, so its whole store can be discarded.
  if (saved?.staged !== undefined) await useStagedLedger(dir, saved.staged);
  else if (saved !== null && saved.isReturning !== true)
    await rm(dir.store, { recursive: true, force: true });
  return saved;
}

/**
 * Gives a copied data directory a new identity. Must run before anything else reads the directory. The copy's ops stay
 * in the ledger. Its volumes belong to the original host, so they are moved aside for their owner.
 */
export async function takeNewIdentity(dir: DataDir): Promise<void> {
  const { path, grant } = dir;
  const { seed = null, card }: Partial<SavedGrant> = readGrant(grant) ?? {};
  if (seed === null) return;
  if (card !== undefined) await eraseIdentity(dir, card);
  writeSeed(path, seed);
  noteKeyOrigin(path);
  const volumes = join(path, 'volumes');
  if (card === undefined && existsSync(volumes))
    await moveDurably(volumes, `${volumes}.copied-${randomId(6)}`);
}

/** Resets the store records that describe runs under the previous identity. */
export function freshRecords(): Readonly<Record<string, unknown>> {
  return { epoch: randomId(16), incarnation: 0, copyOf: null, nextKey: null, draining: false };
}

function readGrant(path: string): SavedGrant | null {
  const text = readSecretFile(path);
  if (text === null) return null;
  try {
    return decode<SavedGrant>(Buffer.from(text, 'base64'));
  } catch (cause) {
    throw new PlatformError('internal', `Cannot finish joining: the file "${path}" is damaged`, {
      hint: 'Remove the file, start the agent, and join again with a new invite: kith join TOKEN',
      cause,
    });
  }
}
