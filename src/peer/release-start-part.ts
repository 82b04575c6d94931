/*
 * Starts a release command at most once among the peers that reach each other. The ledger alone cannot ensure that: a
 * home peer that stalls may write an attempt that its successor does not see, and each attempt would look like the last.
 *
 * The peer of the last attempt therefore asks the others first. A peer objects if it has started the command, or knows
 * an attempt or result that the asker lacks. Being asked also voids a peer's own round of asking, so that of two rivals
 * only one gets the other's consent.
 */

import type { OneOffFact } from '../facts.ts';
import type { PeerId } from '../ids.ts';
import { RELEASE_TYPE } from '../ledger/releases/release-status.ts';
import type { Release } from '../ledger/releases/release-types.ts';
import { verdictAt, verdictOf } from '../hosts/membership/membership.ts';
import { isReachable } from './homes.ts';
import { askForMissing } from './ledger-part.ts';
import type { PeerMessage } from './messages.ts';
import type { DueRelease, ReleaseRound } from './state.ts';
import { random, withEntry, withoutEntry, type Work } from './work.ts';
import { distanceMs } from '../hosts/membership/round-trips.ts';
import { travelMs } from '../hosts/membership/timing.ts';

const ROUND_MS = 3_000;
/** After this many rounds, a peer that is reachable but silent no longer holds up the command. */
const ROUNDS_MAX = 5;
/** The same for the peer of another attempt, which may be running the command out of our reach. */
const RIVAL_ROUNDS_MAX = 20;
/** A silent peer may only be stalled, while the command goes on in its dyno. */
const DOWN_GRACE_MS = 30_000;

/** Whether a peer has lost its attempt. Verdicts are ignored while we boot. */
export function isLost({ state, now }: Work, peer: PeerId): boolean {
  if (peer === state.self) return false;
  if (state.fold.view.members.get(peer)?.state !== 'member') return true;
  if (state.placeFrom !== null) return false;
  const verdict = verdictOf(state.membership, peer);
  return (
    verdict === 'gone' ||
    (verdict === 'down' && now.mono - verdictAt(state.membership, peer) >= DOWN_GRACE_MS)
  );
}

export function runIfOurs(work: Work, due: DueRelease): void {
  const { state } = work;
  const { id, slug, attempts } = due.release;
  const attempt = attempts.findLast(({ peer }) => peer === state.self);
  if (attempt === undefined || slug === null || state.stopping || state.releasesRun.has(id)) return;
  // A command that outlived the last agent needs only its result recorded.
  const isAdopted = hasDyno(state.oneOffs, due.release);
  if (!isAdopted && (attempt !== attempts.at(-1) || !hasConsent(work, due))) return;
  state.releasesRun = withEntry(state.releasesRun, id, { app: due.app, slug: slug.id });
  work.effects.push({ tag: 'release', app: due.app, release: id, attempt: attempt.id });
}

/** Forgets the runs and rounds of releases that have a result or another slug. */
export function forgetRuns({ state }: Work): void {
  for (const [id, { app, slug }] of state.releasesRun) {
    const found = state.fold.view.apps.get(app);
    const release = found?.destroyed === false ? found.releases.get(id) : undefined;
    if (release?.status !== 'pending' || release.slug?.id !== slug)
      state.releasesRun = withoutEntry(state.releasesRun, id);
  }
  for (const [id, { attempt }] of state.releaseRounds) {
    if (!state.releasesDue.due.some(({ release }) => release.attempts.at(-1)?.id === attempt))
      state.releaseRounds = withoutEntry(state.releaseRounds, id);
  }
}

/** Asks again when a round has expired. The failure detector's timer wakes the peer often enough for that. */
function hasConsent(work: Work, due: DueRelease): boolean {
  const { state, now } = work;
  const { release } = due;
  if (state.resuming !== null || state.placeFrom !== null) {
    state.releaseRounds = withoutEntry(state.releaseRounds, release.id);
    return false;
  }
  const before = state.releaseRounds.get(release.id);
  const round = before !== undefined && now.mono < before.until ? before : ask(work, due, before?.count ?? 0);
  const rivals = release.attempts
    .map(({ peer }) => peer)
    .filter((peer) => peer !== state.self && !isLost(work, peer) && round.count <= RIVAL_ROUNDS_MAX);
  const holdsUp = (peer: PeerId): boolean => !round.consents.has(peer);
  const awaited = round.count > ROUNDS_MAX ? [] : round.asked.filter((peer) => isReachable(work, peer));
  return !round.isVoid && !rivals.some(holdsUp) && !awaited.some(holdsUp);
}

function ask(work: Work, { app, release }: DueRelease, before: number): ReleaseRound {
  const { state, now } = work;
  const attempts = release.attempts.map(({ id }) => id);
  const farthestMs = Math.max(
    0,
    ...state.connected.values().map((peer) => distanceMs(state.membership, peer)),
  );
  const round: ReleaseRound = {
    attempt: attempts.at(-1),
    n: Math.floor(random(work) * 2 ** 31),
    count: before + 1,
    until: now.mono + ROUND_MS + travelMs(farthestMs, 1),
    asked: [...state.connected],
    consents: new Set(),
    isVoid: false,
  };
  const message = { t: 'release-ask', app, release: release.id, attempts, n: round.n } as const;
  for (const to of round.asked) work.effects.push({ tag: 'send', to, message });
  state.releaseRounds = withEntry(state.releaseRounds, release.id, round);
  return round;
}

export function onReleaseAsk(work: Work, from: PeerId, message: PeerMessage & { t: 'release-ask' }): void {
  const { state } = work;
  const { release: id, n } = message;
  const own = state.releaseRounds.get(id);
  if (own !== undefined) state.releaseRounds = withEntry(state.releaseRounds, id, { ...own, isVoid: true });
  const release = state.fold.view.apps.get(message.app)?.releases.get(id);
  const objects =
    release !== undefined &&
    (state.releasesRun.has(id) ||
      hasDyno(state.oneOffs, release) ||
      release.settled !== null ||
      release.attempts.some((attempt) => !message.attempts.includes(attempt.id)));
  work.effects.push({ tag: 'send', to: from, message: { t: 'release-answer', release: id, n, objects } });
}

export function onReleaseAnswer(
  work: Work,
  from: PeerId,
  message: PeerMessage & { t: 'release-answer' },
): void {
  const { state } = work;
  const round = state.releaseRounds.get(message.release);
  if (round?.n !== message.n) return;
  const news = message.objects ? { isVoid: true } : { consents: new Set(round.consents).add(from) };
  state.releaseRounds = withEntry(state.releaseRounds, message.release, { ...round, ...news });
  if (message.objects) askForMissing(work, from);
}

function hasDyno(oneOffs: readonly OneOffFact[], { id }: Release): boolean {
  return oneOffs.some(({ name, release }) => release === id && name.startsWith(`${RELEASE_TYPE}.`));
}
