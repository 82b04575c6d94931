import { createExchange } from '../hosts/deltas/exchange.ts';
import { cycleAt } from '../dynos/life/cycling.ts';
import { adoptLife } from '../dynos/life/life.ts';
import { createFloating } from '../network/floating/floating-state.ts';
import type { BlobId, Epoch, OpId } from '../ids.ts';
import { digest } from '../ledger/codec.ts';
import { emptyFold } from '../ledger/fold.ts';
import type { StoredOp } from '../ledger/op.ts';
import { createMembership } from '../hosts/membership/membership.ts';
import { createPlacement } from '../dynos/placement/plan.ts';
import type { Now, Step } from '../step.ts';
import type { AddressBook } from './address-book.ts';
import type { PeerEffect } from './effects.ts';
import { ownFacts } from './facts/facts-part.ts';
import { firstFacts } from './facts/first-facts.ts';
import { beginEpoch } from './ledger-part.ts';
import { stepPeer } from './step-peer.ts';
import { dueIn } from './release-part.ts';
import type { PeerIdentity, PeerState } from './state.ts';
import type { TwinEnd } from '../lib/reports/twins.ts';
import { beginWork } from './work.ts';
import { electorateOf } from '../dynos/leases/electorate.ts';
import { createVoter, type Fences } from '../dynos/leases/voter.ts';
import type { Naps } from '../lib/reports/nap.ts';
import { createSleep } from './dynos/sleep-part.ts';
import { emptyLedger, withStoredOps, type Ledger } from '../ledger/ledger.ts';
import { ChunkedMap } from '../lib/collections/chunked-map.ts';
import { adoptGuard } from './leases/guards-part.ts';
import { NO_NEARNESS } from '../hosts/nearness/nearness-state.ts';
import type { StopOrder } from '../network/routing/stop-request.ts';
import { withRoot } from './patches/choose-root.ts';

/** A local dyno that outlived the previous agent. */
export type AdoptedDyno = Parameters<typeof adoptLife>[0] & {
  /** What its guard was last told, as the host's uptime in ms. */
  readonly leasedUntil?: number;
};

/** What the agent found at startup: the stored state and the dynos still running on this host. */
export type PeerBoot = {
  /** Any 32-bit number. This is the peer's only source of randomness. */
  readonly seed: number;
  readonly epoch: Epoch;
  /** What has been read from the store already, for example from a snapshot. */
  readonly ledger?: Ledger;
  /** The rest of the store, each author's log in sequence. */
  readonly ops: readonly StoredOp[];
  /** Ops to skip because they crashed an earlier agent, each with its reason. */
  readonly shunned?: ReadonlyMap<OpId, string>;
  readonly addresses: AddressBook;
  readonly formats?: PeerState['formats'];
  readonly routerPorts?: PeerState['routerPorts'];
  readonly near?: PeerState['nearness']['fact'];
  readonly adopted: readonly AdoptedDyno[];
  /** Saved by an earlier run; see `PeerState.copyOf`. */
  readonly copyOf?: TwinEnd | null;
  /** A drained peer stays drained when its agent restarts. */
  readonly draining?: boolean;
  readonly fences?: Fences;
  readonly naps?: Naps;
  readonly blobs: readonly BlobId[];
  /** The orders that the router has stored. */
  readonly stopOrders?: readonly StopOrder[];
  /** The floating addresses that this host still has. */
  readonly held?: readonly string[];
};

/** Creates the initial state by folding the ledger and adopting dynos. No other peer has been heard from yet. */
export function createPeer(identity: PeerIdentity, boot: PeerBoot, now: Now): Step<PeerState, PeerEffect> {
  return startPeer(restorePeer(identity, boot, now), identity, boot, now);
}

/** The state that follows from the store alone. It can be read, but takes no events before `startPeer`. */
export function restorePeer(
  identity: PeerIdentity,
  boot: Omit<PeerBoot, 'adopted' | 'blobs'>,
  now: Now,
): PeerState {
  const self = identity.signer.peer;
  const { logs, fold, hlc, stranded } = withStoredOps(
    boot.ledger ?? emptyLedger(boot.shunned),
    boot.ops,
    now.wall,
  );
  return {
    identity,
    self,
    epoch: boot.epoch,
    hlc,
    prng: boot.seed >>> 0,
    logs,
    stranded,
    fold,
    membership: createMembership({ self, incarnation: identity.incarnation, seed: boot.seed ^ 0x5bd1e995 }),
    verdictChanges: 0,
    connected: new Set(),
    facts: new Map(),
    exchange: createExchange(boot.seed),
    unsent: null,
    addresses: boot.addresses,
    formats: boot.formats ?? {},
    unlinked: new Map(),
    formatAt: null,
    routerPorts: boot.routerPorts ?? {},
    saveDatesAt: null,
    linkEnds: new Map(),
    nearness: { ...NO_NEARNESS, fact: boot.near },
    placement: createPlacement(),
    routineAt: Infinity,
    unplaced: [],
    dynos: ChunkedMap.from(),
    dynosMade: 0,
    health: { checked: [], watches: new Map(), dueAt: Infinity },
    sleep: createSleep(boot.naps ?? {}),
    floating: createFloating(),
    electorate: electorateOf(fold.view.members),
    voter: createVoter(boot.fences ?? {}),
    leases: new Map(),
    leaseAt: Infinity,
    leasesRest: null,
    pledges: new Map(),
    pledgesAskedAt: -Infinity,
    pledgedBy: new Map(),
    guards: new Map(),
    oneOffMounts: new Map(),
    stopOrders: [],
    oneOffs: [],
    tookOneOffs: [],
    blobs: [],
    load: 0,
    draining: boot.draining ?? false,
    runtimeDown: null,
    relayed: {},
    cycleAt: Infinity,
    replacing: new Set(),
    storage: null,
    resources: null,
    mirrors: undefined,
    folders: undefined,
    stopping: false,
    pending: new Map(),
    turns: new Map(),
    turnAsks: [],
    resuming: null,
    own: firstFacts(identity),
    publishAt: null,
    publishedAt: -Infinity,
    syncAt: now.mono,
    digest: { from: [], text: '' },
    askedAt: new Map(),
    bootedAt: now.mono,
    firstLinkAt: null,
    restoredAt: null,
    restored: null,
    takeovers: new Map(),
    elders: [],
    copyOf: boot.copyOf ?? null,
    placeFrom: now.mono,
    missed: new Set(),
    membersTold: new Map(),
    mergeAt: null,
    unforked: null,
    releasesDue: { view: fold.view, due: dueIn(fold.view) },
    releaseAt: null,
    replayUntil: -Infinity,
    backlog: null,
    releasesRun: new Map(),
    releaseRounds: new Map(),
    releasesStuck: new Map(),
    duties: [],
    dutyHomes: new Map(),
    dutiesFrom: {
      parts: [],
      facts: new Map(),
      draining: new Set(),
      troubled: new Set(),
      cramped: new Set(),
      older: new Map(),
    },
    wanted: { view: emptyFold().view, naps: {}, slots: [], awake: [], asleep: [] },
    planned: { verdictChanges: 0, pausedUntil: -Infinity, isOwed: false },
    routesFrom: [],
    ownFrom: [],
  };
}

/**
 * Takes the first step. Grace periods count from here, because opening the runtime can take long.
 * @param identity the identity given to `restorePeer`, completed with runtime and addresses
 */
export function startPeer(
  restored: PeerState,
  identity: PeerIdentity,
  found: Pick<PeerBoot, 'adopted' | 'blobs' | 'held' | 'stopOrders'>,
  now: Now,
): Step<PeerState, PeerEffect> {
  const adopted = found.adopted.map((dyno) =>
    adoptLife(withRoot({ fold: restored.fold, identity }, dyno, found.adopted, now.wall), now),
  );
  const series = digest(`${identity.run}/${identity.incarnation}/${restored.prng}`).slice(0, 16);
  const state: PeerState = {
    ...restored,
    identity,
    own: { ...firstFacts(identity), series },
    dynos: ChunkedMap.from(adopted.map(({ state: life }) => [life.dyno, life])),
    cycleAt: Math.min(Infinity, ...adopted.map(({ state: life }) => cycleAt(life))),
    blobs: found.blobs,
    stopOrders: found.stopOrders ?? [],
    floating: createFloating(found.held),
    syncAt: now.mono,
    bootedAt: now.mono,
    placeFrom: now.mono,
  };
  // Our ops after a gap in the store have used their sequence numbers, and other peers may hold them.
  const hasHole = state.stranded.some(({ op }) => op.author === state.self && op.epoch === state.epoch);
  const effects = adopted.flatMap(({ state: life, effects }) =>
    effects.map((effect) => ({ tag: 'dyno' as const, life, effect })),
  );
  const work = beginWork(state, now);
  for (const { dyno, slot, exited, leasedUntil = 0 } of found.adopted)
    if (exited === null) adoptGuard(work, dyno, slot.volumes, leasedUntil);
  // Facts without the adopted dynos would free their slots until the next version arrived.
  work.state.own = ownFacts(work);
  if (hasHole) beginEpoch(work);
  const next = stepPeer(work.state, { tag: 'wake' }, now);
  return { state: next.state, effects: [...effects, ...work.effects, ...next.effects] };
}
