import { backOffMs, NO_JITTER, type BackOff } from '../../../src/back-off.ts';
import type { PeerId } from '../../../src/ids.ts';
import { assertNever, type Step } from '../../../src/step.ts';
import type { Lost } from './lost-peer-watch.ts';

/** Back-off between dials, which never end. libp2p's reconnect stops after 31 s. */
export const RETRY: BackOff = { firstMs: 375, maxMs: 12_000 };
/** Retry interval for a peer with a relayed link. A direct link is better, but not urgent. */
const RELAYED_RETRY: BackOff = { firstMs: 22_500, maxMs: 22_500 };
/** Extra delay for the peer with the higher id, so that two peers rarely dial each other at once. */
const YIELD_MS = 1_000;
/**
 * Maximum concurrent dials. The limit shrinks when dials are slow or time out, because many peers starting together would
 * slow one another down.
 */
const DIALS_MAX = 8;
const DIALS_AT_START = 4;
const ADDRS_MAX = 16;
/** Jitter for redials after a change, so that peers do not all hit a recovering network at once. */
const NEWS_MS = 250;
const LATE_TRIES = 3;
/**
 * Minimum interval between redials of all lost peers. In a cold start, every new link would otherwise cancel the
 * backoff.
 */
const NEWS_EVERY_MS = 5_000;
/** How long an address may stay silent. It doubles after each failure to give a busy host more time. */
export const PATIENCE: BackOff = { firstMs: 4_000, maxMs: 16_000 };

type Target = {
  /** From the ledger's members and the peers' facts. */
  readonly addrs: readonly string[];
  /** From identify and mDNS, newest first. */
  readonly learned: readonly string[];
  readonly state: 'down' | 'dialing' | 'up';
  /** The peer has a relayed link. Direct dials continue, but less often. */
  readonly isRelayed: boolean;
  /** A new address arrived too late for the current dial. */
  readonly hasNews: boolean;
  /**
   * What is known of the direct path. It is `open` from when a port accepts a connection until the dial ends, and
   * `broken` after a handshake or link has failed. A closed or silent port leaves it `unknown`: the host may be booting.
   */
  readonly path: 'unknown' | 'open' | 'broken';
  /** Consecutive failed dials. */
  readonly failures: number;
  /** Consecutive dials whose handshake timed out. A path may accept connections, but lose large packets. */
  readonly stalls: number;
  /** When the link was lost, in monotonic ms. */
  readonly lostAt: number;
  /** When to dial next, in monotonic ms. Only applies in the `down` state. */
  readonly dialAt: number;
};

export type DialerState = {
  readonly self: PeerId;
  readonly targets: ReadonlyMap<PeerId, Target>;
  /** Current limit on concurrent dials. */
  readonly width: number;
  /** When a returning peer last triggered a redial of all lost peers. */
  readonly newsAt: number;
};

export type DialerEvent =
  | {
      readonly tag: 'members';
      readonly members: readonly { readonly peer: PeerId; readonly addrs: readonly string[] }[];
    }
  | { readonly tag: 'learned'; readonly peer: PeerId; readonly addrs: readonly string[] }
  /** This host's addresses changed. Lost peers may be reachable from the new network. */
  | { readonly tag: 'moved' }
  | { readonly tag: 'up'; readonly peer: PeerId }
  /** A relayed link came up. */
  | { readonly tag: 'relayed'; readonly peer: PeerId }
  | { readonly tag: 'down'; readonly peer: PeerId }
  /** A TCP probe of one of the peer's addresses succeeded. */
  | { readonly tag: 'answers'; readonly peer: PeerId }
  /** One of the peer's ports accepted a connection, and a handshake should follow. */
  | { readonly tag: 'open'; readonly peer: PeerId }
  /** A handshake failed. The dial may still try other addresses. */
  | { readonly tag: 'broken'; readonly peer: PeerId }
  /** A dial did not become a link. It is inconclusive if no port was open, or if this agent was too busy. */
  | {
      readonly tag: 'failed';
      readonly peer: PeerId;
      readonly isLate?: boolean;
      readonly isInconclusive?: boolean;
    }
  /** A dial is slow, and this agent has no time to spare. */
  | { readonly tag: 'overloaded' }
  | { readonly tag: 'tick' };

export type DialerEffect =
  | {
      readonly tag: 'dial';
      readonly peer: PeerId;
      readonly addrs: readonly string[];
      /** Timeout per address. */
      readonly patienceMs: number;
    }
  | { readonly tag: 'cancel'; readonly peer: PeerId }
  /** An open path did not lead to a link. */
  | { readonly tag: 'detour'; readonly peer: PeerId };

export function startDialer(self: PeerId): DialerState {
  return { self, targets: new Map(), width: DIALS_AT_START, newsAt: -Infinity };
}

/**
 * Decides which peers to dial, and when. A member without a direct link is retried indefinitely.
 * @param now monotonic ms
 * @param random uniform in [0, 1)
 */
export function stepDialer(
  state: DialerState,
  event: DialerEvent,
  now: number,
  random: () => number,
): Step<DialerState, DialerEffect> {
  switch (event.tag) {
    case 'members':
      return setMembers(state, event.members, now, random);
    case 'learned':
      return dialDue(
        change(state, event.peer, (target) => learn(target, event.addrs, now, random)),
        now,
      );
    case 'moved':
      return dialDue({ ...state, targets: allSoon(state.targets, now, random) }, now);
    case 'up':
      return onUp(state, event.peer, now, random);
    case 'relayed':
      return { state: change(state, event.peer, (target) => ({ ...target, isRelayed: true })), effects: [] };
    case 'down':
      return dialDue(
        change(state, event.peer, (target) => ({
          ...target,
          // If the lost link was relayed, a direct dial may still be pending.
          state: target.state === 'dialing' ? 'dialing' : 'down',
          isRelayed: false,
          path: 'broken',
          failures: 0,
          lostAt: now,
          dialAt: now + firstDelay(state.self, event.peer, random()),
        })),
        now,
      );
    case 'answers':
      return onAnswers(state, event.peer, now, random);
    case 'open':
      return dialDue(
        change(state, event.peer, (target) =>
          target.path === 'unknown'
            ? { ...target, path: 'open', dialAt: Math.min(target.dialAt, now) }
            : target,
        ),
        now,
      );
    case 'broken':
      return onBroken(state, event.peer, now);
    case 'failed':
      return onFailed(state, event, now, random);
    case 'overloaded':
      return { state: { ...state, width: Math.ceil(state.width / 2) }, effects: [] };
    case 'tick':
      return dialDue(state, now);
    default:
      return assertNever(event);
  }
}

/** Returns when the next `tick` is due, in monotonic ms, or Infinity if no dial can be scheduled. */
export function nextDialAt(state: DialerState): number {
  if (countDialing(state.targets) >= state.width) return Infinity; // A finished dial triggers a step.
  let at = Infinity;
  for (const target of state.targets.values()) if (isWaiting(target)) at = Math.min(at, target.dialAt);
  return at;
}

function setMembers(
  state: DialerState,
  members: readonly { readonly peer: PeerId; readonly addrs: readonly string[] }[],
  now: number,
  random: () => number,
): Step<DialerState, DialerEffect> {
  const targets = new Map<PeerId, Target>();
  const jitter = random();
  for (const { peer, addrs } of members) {
    if (peer === state.self) continue;
    const known = state.targets.get(peer);
    if (known === undefined) {
      const dialAt = now + firstDelay(state.self, peer, jitter);
      targets.set(peer, {
        addrs,
        learned: [],
        state: 'down',
        isRelayed: false,
        hasNews: false,
        path: 'unknown',
        failures: 0,
        stalls: 0,
        lostAt: now,
        dialAt,
      });
    } else {
      const isNews = addrs.some((addr) => !known.addrs.includes(addr) && !known.learned.includes(addr));
      targets.set(peer, { ...(isNews ? withNews(known, now, random) : known), addrs });
    }
  }
  const gone = [...state.targets].filter(
    ([peer, target]) => !targets.has(peer) && target.state === 'dialing',
  );
  const next = dialDue({ ...state, targets }, now);
  return {
    state: next.state,
    effects: [...gone.map(([peer]) => ({ tag: 'cancel', peer }) as const), ...next.effects],
  };
}

/** When a lost peer returns, the outage may be over for the other lost peers too, so they are redialled soon. */
function onUp(
  state: DialerState,
  peer: PeerId,
  now: number,
  random: () => number,
): Step<DialerState, DialerEffect> {
  const target = state.targets.get(peer);
  if (target === undefined) return { state, effects: [] };
  const isNews = target.failures > 0 && now - state.newsAt >= NEWS_EVERY_MS;
  const targets = new Map(state.targets);
  targets.set(peer, { ...target, state: 'up', isRelayed: false, failures: 0, stalls: 0 });
  const width = Math.min(DIALS_MAX, state.width + 1);
  const next = isNews
    ? dialAnew({ ...state, targets, width }, now, random)
    : dialDue({ ...state, targets, width }, now);
  const cancel = target.state === 'dialing' ? [{ tag: 'cancel', peer } as const] : [];
  return { state: next.state, effects: [...cancel, ...next.effects] };
}

/** A probe reached a lost peer, which suggests that the network has recovered. */
function onAnswers(
  state: DialerState,
  peer: PeerId,
  now: number,
  random: () => number,
): Step<DialerState, DialerEffect> {
  const target = state.targets.get(peer);
  const isNews = target !== undefined && target.state !== 'up' && target.failures > 0;
  return isNews && now - state.newsAt >= NEWS_EVERY_MS
    ? dialAnew(state, now, random)
    : { state, effects: [] };
}

/**
 * Redials all lost peers soon. Pending dials to long-silent peers are restarted, because they are waiting on TCP's
 * growing retransmission backoff.
 */
function dialAnew(state: DialerState, now: number, random: () => number): Step<DialerState, DialerEffect> {
  const targets = new Map(allSoon(state.targets, now, random));
  const stale = [...targets].filter(
    ([, target]) => target.state === 'dialing' && target.path !== 'open' && target.failures >= LATE_TRIES,
  );
  for (const [peer, target] of stale)
    targets.set(peer, { ...target, state: 'down', failures: 0, dialAt: now + random() * NEWS_MS });
  const next = dialDue({ ...state, targets, newsAt: now }, now);
  return {
    state: next.state,
    effects: [...stale.map(([peer]) => ({ tag: 'cancel', peer }) as const), ...next.effects],
  };
}

/** Returns the members that a dial has failed to reach, with their addresses. */
export function lostTargets({ targets }: DialerState): readonly Lost[] {
  return [...targets].flatMap(([peer, { state, isRelayed, path, failures, addrs, learned, lostAt }]) =>
    state === 'up' || isRelayed || path === 'open' || failures === 0
      ? []
      : [{ peer, lostAt, addrs: [...new Set([...addrs, ...learned])] }],
  );
}

function onFailed(
  state: DialerState,
  { peer, isLate = false, isInconclusive = false }: DialerEvent & { tag: 'failed' },
  now: number,
  random: () => number,
): Step<DialerState, DialerEffect> {
  const target = state.targets.get(peer);
  if (target?.state !== 'dialing') return dialDue(state, now);
  // A timeout in the first few attempts suggests overload, so dial fewer peers at once. A later one suggests a dead
  // host.
  const width = isLate && target.failures < LATE_TRIES ? Math.ceil(state.width / 2) : state.width;
  const stalls = isLate ? target.stalls + 1 : 0;
  const path = isInconclusive && stalls < LATE_TRIES ? 'unknown' : target.path;
  return onBroken(
    change({ ...state, width }, peer, () => retry({ ...target, path, stalls }, now, random)),
    peer,
    now,
  );
}

/** Lets relays take over if they have been waiting for this path. */
function onBroken(state: DialerState, peer: PeerId, now: number): Step<DialerState, DialerEffect> {
  if (state.targets.get(peer)?.path !== 'open') return dialDue(state, now);
  const next = dialDue(
    change(state, peer, (target) => ({ ...target, path: 'broken' })),
    now,
  );
  return { ...next, effects: [...next.effects, { tag: 'detour', peer }] };
}

function learn(target: Target, addrs: readonly string[], now: number, random: () => number): Target {
  const news = addrs.filter((addr) => !target.learned.includes(addr));
  if (news.length === 0) return target;
  const learned = [...new Set([...addrs, ...target.learned])].slice(0, ADDRS_MAX);
  const isNews = news.some((addr) => !target.addrs.includes(addr));
  return { ...(isNews ? withNews(target, now, random) : target), learned };
}

function allSoon(targets: DialerState['targets'], now: number, random: () => number): DialerState['targets'] {
  return new Map([...targets].map(([peer, target]) => [peer, soon(target, now, random)]));
}

function soon(target: Target, now: number, random: () => number): Target {
  return { ...target, dialAt: Math.min(target.dialAt, now + random() * NEWS_MS) };
}

function withNews(target: Target, now: number, random: () => number): Target {
  return { ...soon(target, now, random), hasNews: target.state === 'dialing' };
}

function firstDelay(self: PeerId, peer: PeerId, jitter: number): number {
  return self < peer ? 0 : YIELD_MS + jitter * YIELD_MS;
}

function retry(target: Target, now: number, random: () => number): Target {
  if (target.hasNews) return { ...target, state: 'down', hasNews: false, dialAt: now + random() * NEWS_MS };
  const dialAt = now + backOffMs(target.isRelayed ? RELAYED_RETRY : RETRY, target.failures + 1, random());
  return { ...target, state: 'down', failures: Math.min(target.failures + 1, 16), dialAt };
}

/** Stalled handshakes can use up a dial's time, so the next dial begins with another address. */
export function addrsOf({ addrs, learned, stalls }: Target): readonly string[] {
  const all = [...new Set([...addrs, ...learned])].slice(0, ADDRS_MAX);
  const first = stalls % Math.max(1, all.length);
  return [...all.slice(first), ...all.slice(0, first)];
}

function countDialing(targets: ReadonlyMap<PeerId, Target>): number {
  return [...targets.values()].filter(({ state }) => state === 'dialing').length;
}

function isWaiting(target: Target): boolean {
  return target.state === 'down' && (target.addrs.length > 0 || target.learned.length > 0);
}

function dialDue(state: DialerState, now: number): Step<DialerState, DialerEffect> {
  const effects: DialerEffect[] = [];
  const targets = new Map(state.targets);
  let dialing = countDialing(targets);
  let handshakes = [...targets.values()].filter(
    (target) => target.state === 'dialing' && target.path === 'open',
  ).length;
  const due = [...targets].filter(([, target]) => isWaiting(target) && target.dialAt <= now);
  // Peers that start together go round the ring of ids, each from its own place. In a common order they would all dial
  // the same peer at once, and both ends of a pair would often dial each other.
  due.sort(([one, a], [other, b]) => a.dialAt - b.dialAt || (one < other ? -1 : 1));
  for (const [peer, target] of due) {
    // Relays wait for an open path, so it must not queue behind dials to silent hosts.
    if ((target.path === 'open' ? handshakes : dialing) >= state.width) continue;
    if (target.path === 'open') handshakes += 1;
    dialing += 1;
    targets.set(peer, { ...target, state: 'dialing', hasNews: false });
    const patienceMs = backOffMs(PATIENCE, target.failures + 1, NO_JITTER);
    effects.push({ tag: 'dial', peer, addrs: addrsOf(target), patienceMs });
  }
  return effects.length === 0 ? { state, effects } : { state: { ...state, targets }, effects };
}

function change(state: DialerState, peer: PeerId, edit: (target: Target) => Target): DialerState {
  const target = state.targets.get(peer);
  return target === undefined ? state : { ...state, targets: new Map(state.targets).set(peer, edit(target)) };
}
