/*
 * Detects two hosts that run from copies of one data directory, and so share a peer id. Each start of an agent has a
 * unique `run` in its facts. Two live copies keep raising their incarnations to supersede each other's facts. Once that
 * has happened three times, the agent that started later leaves the mesh and stops its dynos.
 */

import type { PeerFacts } from '../facts.ts';
import type { PeerId } from '../ids.ts';
import type { Takeovers, TwinEnd } from '../lib/reports/twins.ts';
import type { PeerState } from './state.ts';
import { withEntry, withoutEntry, type Work } from './work.ts';

/**
 * One or two peers may still forward the facts of an agent that has exited. Only a running agent can supersede another
 * this many times.
 */
const TAKEOVERS_MIN = 3;
const RUNS_MAX = 8;
/** An agent that we hear of this soon after our own start is assumed to have started first. */
const ELDER_MS = 10_000;

/**
 * Counts a takeover: `facts` come from a different run of the peer than `before`, and that run has raised its
 * incarnation since we last saw it. This shows that it is alive and reacting to the other run. If the facts are about
 * this peer, `before` is our own record.
 */
export function noteTakeover(work: Work, before: PeerFacts, facts: PeerFacts): void {
  const { state, now } = work;
  const { peer, run, incarnation } = facts;
  if (run === before.run) return;
  const known = state.takeovers.get(peer);
  const runs = known?.runs;
  const last = runs?.get(run);
  if (last !== undefined && incarnation <= last.incarnation) return;
  const others = [...(runs ?? [])].filter(([other]) => other !== run).slice(1 - RUNS_MAX);
  const count = (last?.count ?? 0) + 1;
  // An ordinary restart must not overwrite the recorded addresses of the two hosts.
  const isKnown = known !== undefined && count < TAKEOVERS_MIN;
  const ends = isKnown ? known.ends : ([endOf(before), endOf(facts)] as const);
  state.takeovers = withEntry(state.takeovers, peer, {
    runs: new Map([...others, [run, { count, incarnation }] as const]),
    ends,
    at: now.mono,
  });
  if (peer !== state.self) return;
  if (now.mono - state.bootedAt < ELDER_MS && !state.elders.includes(run))
    state.elders = [...state.elders, run].slice(-RUNS_MAX);
  if (count >= TAKEOVERS_MIN && isYounger(work, facts)) yieldTo(work, endOf(facts));
}

/** Peers that two agents are running from copies of one data directory. To fix this, one must join as a new peer. */
export function twinsOf({
  takeovers,
}: Pick<PeerState, 'takeovers'>): readonly (Takeovers & { peer: PeerId })[] {
  return [...takeovers].flatMap(([peer, found]) =>
    [...found.runs.values()].some(({ count }) => count >= TAKEOVERS_MIN) ? [{ peer, ...found }] : [],
  );
}

/** Clears a conflict once a different peer uses one of its addresses: that host rejoined, or got its own disk back. */
export function forgetMended({ state }: Work, { peer, addrs }: PeerFacts): void {
  for (const [copied, { ends }] of state.takeovers) {
    if (copied !== peer && ends.some(({ api }) => api === addrs.api))
      state.takeovers = withoutEntry(state.takeovers, copied);
  }
}

/** Whether this agent started later and must leave. If the order is unclear, both compare run ids and so agree. */
function isYounger({ state }: Work, other: PeerFacts): boolean {
  const isOtherElder = state.elders.includes(other.run);
  const isSelfElder = other.elders?.includes(state.own.run) === true;
  return isOtherElder === isSelfElder ? state.own.run < other.run : isOtherElder;
}

/** Leaves the cluster for good. Two agents that shared an identity or a volume would undo each other's work. */
function yieldTo(work: Work, end: TwinEnd): void {
  work.state.copyOf = end;
  work.effects.push({ tag: 'persist', ops: [], records: { copyOf: end } });
}

function endOf({ run, name, addrs }: PeerFacts): TwinEnd {
  return { run, name, api: addrs.api };
}
