/*
 * Keeps leased dynos alive during a slow start. An agent that closes leaves its electorate and its leases in the store.
 * If no loop has run since, the next agent knows what that one knew, and renews by the rules in `src/dynos/leases/lease.ts`.
 * Other peers see a member that receives no new ops. After a crash there is no such record, so leases lapse.
 */
import { randomInt } from 'node:crypto';
import type { Logger } from 'pino';
import type { DynoId, PeerId } from '../../src/ids.ts';
import type { Mesh } from '../../src/interfaces/mesh.ts';
import type { Store } from '../../src/interfaces/store.ts';
import { electorateId } from '../../src/dynos/leases/electorate.ts';
import { LEASE_MS, RENEW_MS, type Bid, type LeaseAsk, type LeaseVote } from '../../src/dynos/leases/lease.ts';
import { isOut } from '../../src/peer/membership-part.ts';
import { parsePeerMessage } from '../../src/peer/parsing/parse-message.ts';
import type { PeerState } from '../../src/peer/state.ts';
import { uptimeOf } from '../../src/step.ts';
import { now } from '../peer/clock.ts';
import type { LeaseFiles } from '../peer/lease-files.ts';
import { decodeMessage, encodeMessage } from '../peer/wire.ts';
import { renewLeases } from './renew-leases.ts';
import { leaseKeyOf } from '../../src/dynos/leases/volume-lease.ts';
import { localWriters } from '../../src/peer/leases/guards-part.ts';
import { leaseEndOf } from '../../src/peer/leases/volume-terms.ts';

type Held = Bid & { readonly until: number };

/** The store record `leases`. */
export type SavedLeases = {
  readonly incarnation: number;
  readonly others: readonly PeerId[];
  readonly held: readonly Held[];
  /** The dynos on leased volumes, each with the keys of all its leases. */
  readonly guards?: Readonly<Record<DynoId, readonly DynoId[]>>;
};

type Parts = {
  readonly mesh: Pick<Mesh, 'self' | 'onFrame' | 'send'>;
  readonly store: Store;
  readonly leaseFiles: Pick<LeaseFiles, 'extend'>;
  readonly log: Logger;
};

type Renewal = {
  readonly bid: Bid;
  until: number;
  round: { readonly id: number; readonly askedAt: number; readonly ayes: Set<PeerId> } | null;
};

/** Call only after the loop has closed. */
export async function saveLeases(store: Store, state: PeerState): Promise<void> {
  if (isOut(state) || Object.keys(state.voter.fences).length === 0) return;
  const unbound = new Set(
    localWriters(state)
      .flatMap(({ mounts }) => mounts)
      .flatMap((mount) => (leaseEndOf(state, mount) === Infinity ? leaseKeyOf(mount) : [])),
  );
  const guards = Object.fromEntries(
    [...state.guards].flatMap(([dyno, { leases, isEnding }]) =>
      isEnding !== true && (isActive(state, dyno) || state.oneOffMounts.has(dyno))
        ? [[dyno, leases.filter((each) => !unbound.has(each))]]
        : [],
    ),
  );
  const needed = new Set(Object.values(guards).flat());
  const held = [...state.leases.values()].flatMap(({ slot, dyno, token, until }) => {
    const isNeeded = needed.has(dyno) || (isActive(state, dyno) && !state.guards.has(dyno));
    return until !== null && isNeeded ? [{ slot, dyno, token, until }] : [];
  });
  const others = state.electorate.peers.filter((peer) => peer !== state.self);
  const saved: SavedLeases = {
    incarnation: Number(await store.getRecord('incarnation')),
    others,
    held,
    guards,
  };
  await store.putRecord('leases', saved);
}

/** Agents of every version raise the incarnation before their loop starts. */
export async function readLeases(store: Store): Promise<SavedLeases | null> {
  const saved = ((await store.getRecord('leases')) ?? null) as SavedLeases | null;
  return saved?.incarnation === (await store.getRecord('incarnation')) ? saved : null;
}

/** Votes for other peers' renewals and renews this peer's leases, until disposed. */
export async function keepLeases(
  { others, held, guards = {} }: SavedLeases,
  parts: Parts,
): Promise<Disposable> {
  const { mesh, store, leaseFiles, log } = parts;
  const castOwnVote = await renewLeases(mesh, store, others);
  const electorate = electorateId([mesh.self, ...others]);
  const renewals = new Map<DynoId, Renewal>(
    held.map(({ until, ...bid }) => [bid.dyno, { bid, until, round: null }]),
  );
  const count = (from: PeerId, { dyno, round, vote }: LeaseVote): void => {
    const renewal = renewals.get(dyno);
    if (vote !== 'yes' || renewal?.round?.id !== round || !isRunning(renewal)) return;
    if (renewal.round.ayes.add(from).size * 2 <= others.length + 1) return;
    renewal.until = renewal.round.askedAt + LEASE_MS;
    renewal.round = null;
    const users = Object.entries(guards).filter(([, leases]) => leases.includes(dyno));
    if (users.length === 0) leaseFiles.extend(dyno, renewal.until);
    for (const [user, leases] of users) {
      const until = Math.min(...leases.map((each) => renewals.get(each)?.until ?? 0));
      if (until > 0) leaseFiles.extend(user as DynoId, until);
    }
  };
  const renew = async (renewal: Renewal): Promise<void> => {
    const round = randomInt(2 ** 31);
    renewal.round = { id: round, askedAt: uptimeOf(now()), ayes: new Set() };
    const ask: LeaseAsk = { t: 'lease-ask', ...renewal.bid, round, electorate, isRenewal: true };
    count(mesh.self, await castOwnVote(ask));
    for (const peer of others) mesh.send(peer, encodeMessage(ask));
  };
  const renewAll = (): void => {
    for (const renewal of renewals.values().filter(isRunning))
      renew(renewal).catch((err: unknown) => log.warn({ err }, 'cannot renew a lease'));
  };
  mesh.onFrame((from, frame) => {
    const parsed = parsePeerMessage(decodeMessage(frame));
    if (parsed.tag === 'message' && parsed.message.t === 'lease-vote' && others.includes(from))
      count(from, parsed.message);
  });
  renewAll();
  return setInterval(renewAll, RENEW_MS);
}

/** An end that is too far away dates from before a reboot. */
function isRunning({ until }: Renewal): boolean {
  const leftMs = until - uptimeOf(now());
  return leftMs > 0 && leftMs <= 2 * LEASE_MS;
}

function isActive({ dynos }: PeerState, dyno: DynoId): boolean {
  const phase = dynos.get(dyno)?.state.tag;
  return phase === 'starting' || phase === 'up';
}
