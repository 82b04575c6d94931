import { dequal } from 'dequal';
import { versionOf } from '../../hosts/deltas/delta.ts';
import type { PeerFacts } from '../../facts.ts';
import { handovers } from '../../dynos/placement/plan.ts';
import { publish } from './exchange-part.ts';
import { dynoFacts } from './dyno-facts.ts';
import { firstFacts } from './first-facts.ts';
import { runtimeFacts } from '../dynos/runtime-part.ts';
import { isMadeFrom, type Work } from '../work.ts';

/** Batches changes, so that a burst of dyno starts is published as one message. */
const PUBLISH_DELAY_MS = 15;
const PUBLISH_EVERY_MS = 60;
/** The load average is only for display, so publish only changes that a person would notice. */
const LOAD_NEWS_MIN = 0.5;
const LOAD_NEWS_SHARE = 0.25;

/** Publishes our facts when they change, after a short delay to batch bursts. */
export function publishIfDue(work: Work): void {
  const { state, now } = work;
  const { dynos, oneOffs, tookOneOffs, blobs, load, resources, draining, stopping, placement, runtimeDown } =
    state;
  const news = [
    state.identity,
    state.elders,
    state.unsent?.fact,
    state.electorate,
    state.relayed,
    state.nearness.fact,
    state.sleep.facts,
    state.floating.facts,
    state.mirrors,
    state.folders,
    state.closing,
    load,
    draining,
    stopping,
    placement,
    runtimeDown,
  ];
  const from = [dynos, oneOffs, tookOneOffs, blobs, resources, ...news];
  if (state.publishAt === null && isMadeFrom(state.ownFrom, from)) return;
  if (state.publishAt !== null && now.mono < state.publishAt) return;
  state.ownFrom = from;
  const next = ownFacts(work);
  if (!saysMore(state.own, next)) {
    state.publishAt = null;
    return;
  }
  state.publishAt ??= Math.max(now.mono + PUBLISH_DELAY_MS, state.publishedAt + PUBLISH_EVERY_MS);
  if (now.mono < state.publishAt) return;
  state.publishAt = null;
  state.publishedAt = now.mono;
  publish(work, { ...next, counter: state.own.counter + 1 });
}

/** Our current facts, with the last published counter. */
export function ownFacts(work: Work): PeerFacts {
  const { state } = work;
  const ofDynos = dynoFacts(state.dynos);
  return {
    ...firstFacts(state.identity),
    ...runtimeFacts(state),
    ...versionOf(state.own),
    ...(state.unsent === null ? {} : { unsent: state.unsent.fact }),
    ...(Object.keys(state.relayed).length === 0 ? {} : { relayed: state.relayed }),
    ...(state.nearness.fact && { near: state.nearness.fact }),
    load: state.load,
    // A stopping peer takes no new work either. It can stay that way for long, for example if it thinks it was removed.
    draining: state.draining || state.stopping,
    ...(state.closing && { closing: state.closing }),
    ...ofDynos,
    oneOffs: state.oneOffs,
    ...(state.tookOneOffs.length === 0 ? {} : { tookOneOffs: state.tookOneOffs }),
    blobs: state.blobs,
    // An overloaded peer also avoids a slot to offer it to other peers.
    shy: [...new Set([...ofDynos.shy, ...handovers(state.placement)])].sort(),
    ...state.resources,
    sleep: state.sleep.facts,
    ...(state.floating.seats.size === 0 ? {} : { floating: state.floating.facts }),
    ...(state.mirrors && { mirrors: state.mirrors }),
    ...(state.folders && { folders: state.folders }),
    electorate: state.electorate.id,
    ...(state.elders.length === 0 ? {} : { elders: state.elders }),
  };
}

function saysMore(said: PeerFacts, next: PeerFacts): boolean {
  return (
    !areEqual(said.dynos, next.dynos) ||
    said.addrs !== next.addrs ||
    said.draining !== next.draining ||
    said.closing !== next.closing ||
    said.electorate !== next.electorate ||
    said.unsent !== next.unsent ||
    said.elders !== next.elders ||
    said.runtimeDown !== next.runtimeDown ||
    said.isolation !== next.isolation ||
    said.docker !== next.docker ||
    said.dynosLost !== next.dynosLost ||
    said.disk !== next.disk ||
    said.memoryUsedMiB !== next.memoryUsedMiB ||
    Math.abs(said.load - next.load) >= Math.max(LOAD_NEWS_MIN, said.load * LOAD_NEWS_SHARE) ||
    said.blobs !== next.blobs ||
    said.oneOffs !== next.oneOffs ||
    said.tookOneOffs !== next.tookOneOffs ||
    (
      [
        'shy',
        'relayed',
        'near',
        'ends',
        'waits',
        'checkProblems',
        'slugWaits',
        'sleep',
        'floating',
        'portTally',
        'mirrors',
        'folders',
      ] as const
    ).some((key) => !isEqual(said[key], next[key]))
  );
}

function areEqual(a: readonly unknown[], b: readonly unknown[]): boolean {
  if (a === b) return true;
  if (a.length !== b.length) return false;
  for (let at = 0; at < a.length; at += 1)
    if (!Object.is(a[at], b[at]) && !dequal(a[at], b[at])) return false;
  return true;
}

function isEqual(a: unknown, b: unknown): boolean {
  return a === b || JSON.stringify(a) === JSON.stringify(b);
}
