import { DEFAULT_SIZE, sizeOf } from '../dyno-sizes.ts';
import { reservedBy } from '../lib/limits/memory-use.ts';
import type { PeerFacts } from '../facts.ts';
import type { AppId, PeerId, ProcessType } from '../ids.ts';
import type { App } from '../ledger/apps/app-types.ts';
import { containerRulesOf } from '../ledger/containers/container-of.ts';
import { RELEASE_TYPE, dueReleases } from '../ledger/releases/release-status.ts';
import type { SlugRef, Release } from '../ledger/releases/release-types.ts';
import type { View } from '../ledger/view.ts';
import { verdictOf } from '../hosts/membership/membership.ts';
import { slugFor } from '../ledger/releases/type-images.ts';
import { whyNoStart } from '../dynos/placement/host-needs.ts';
import { oneOffVolumes, volumeInfoCommand, whyVolumeWaits } from '../dynos/placement/slot-volumes.ts';
import { runsStack } from '../stacks.ts';
import { write } from './commands-part.ts';
import { tendsReleases } from './homes.ts';
import { forgetRuns, isLost, runIfOurs } from './release-start-part.ts';
import { ownFacts } from './facts/facts-part.ts';
import type { DueRelease, PeerState } from './state.ts';
import { withEntry, withoutEntry, type Work } from './work.ts';
import { fromValues } from '../lib/collections/from-values.ts';
import { nameApp } from '../lib/text/name-app.ts';
import { dataDiskTrouble } from '../lib/limits/disk-need.ts';
import { isVariantComing } from '../outcomes/judge/is-variant-coming.ts';
import { peerStatusesIn } from './peer-statuses.ts';
import { slugOn } from '../ledger/releases/variants.ts';
import { bestFirst } from '../hosts/nearness/best-first.ts';
import { nearApp } from '../hosts/nearness/near-app.ts';
import { isIsolated } from '../ledger/apps/isolation.ts';

/** Another peer's attempt may already be on its way here. */
const ASSIGN_DELAY_MS = 100;
const LOOK_AGAIN_MS = 3_000;
/** After this many peers die while running a release command, the command is presumed to be the cause. */
const ATTEMPTS_MAX = 5;
/** How long a release waits for a peer that can run its command. */
const NO_PEER_MS_MAX = 5 * 60_000;

/**
 * Advances release phases. The app's home peer records in the ledger which peer runs the release command, and picks
 * another if that peer dies. The chosen peer runs the command, even after a restart (`release-start-part.ts`).
 */
export function moveReleases(work: Work): void {
  const { state } = work;
  if (state.releasesDue.view !== state.fold.view) {
    state.releasesDue = { view: state.fold.view, due: dueIn(state.fold.view) };
    forgetSettled(work);
  }
  if (state.releasesDue.due.length === 0) {
    state.releaseAt = null;
    return;
  }
  const unassigned = state.releasesDue.due.filter(({ release }) => !isUnderWay(work, release));
  assignWhenDue(work, unassigned);
  // An assignment changes the view.
  const { view, due } = state.releasesDue;
  for (const each of view === state.fold.view ? due : dueIn(state.fold.view)) runIfOurs(work, each);
}

/** When to check pending releases again, in mono ms. */
export function releaseWake(state: PeerState): number {
  return state.releaseAt ?? Infinity;
}

const dueInApps = fromValues((app: App) =>
  app.destroyed ? [] : dueReleases(app).map((release) => ({ app: app.id, release })),
);

export function dueIn(view: View): readonly DueRelease[] {
  return dueInApps(view.apps);
}

function isUnderWay(work: Work, release: Release): boolean {
  const attempt = release.attempts.at(-1);
  return attempt !== undefined && !isLost(work, attempt.peer);
}

function assignWhenDue(work: Work, unassigned: readonly DueRelease[]): void {
  const { state, now } = work;
  if (unassigned.length === 0 || state.resuming !== null) {
    state.releaseAt = null;
    return;
  }
  state.releaseAt ??= now.mono + ASSIGN_DELAY_MS;
  if (now.mono < state.releaseAt) return;
  // Check again later, in case another peer is the app's home or no peer can run the command yet.
  state.releaseAt = now.mono + LOOK_AGAIN_MS;
  for (const due of unassigned) if (tendsReleases(work, due.app)) assign(work, due);
}

function assign(work: Work, { app, release }: DueRelease): void {
  const { state, now } = work;
  const { slug, attempts } = release;
  if (slug === null) return;
  const found = state.fold.view.apps.get(app);
  const peer = found === undefined ? null : roomiestFor(work, found, slug);
  const isComing =
    peer === null &&
    found !== undefined &&
    isVariantComing(state.fold.view, peerStatusesIn(state), found, release);
  const since = isComing ? now.mono : (state.releasesStuck.get(release.id) ?? now.mono);
  let reason: string | null = null;
  if (attempts.length >= ATTEMPTS_MAX)
    reason = `${attempts.length} hosts became unavailable while running the command`;
  else if (peer === null && now.mono - since > NO_PEER_MS_MAX) reason = noPeerReason(state, found, slug);
  const to = { app, release: release.id, slug: slug.id };
  if (reason !== null) {
    state.releasesStuck = withoutEntry(state.releasesStuck, release.id);
    tryWrite(work, { type: 'release.settle', ...to, status: 'failed', output: null, reason });
  } else if (peer === null) {
    state.releasesStuck = withEntry(state.releasesStuck, release.id, since);
  } else {
    state.releasesStuck = withoutEntry(state.releasesStuck, release.id);
    tryWrite(work, { type: 'release.attempt', ...to, peer });
  }
}

function noPeerReason(state: PeerState, app: App | undefined, slug: SlugRef): string {
  const peers = peerStatusesIn(state);
  const volumes =
    app === undefined ? [] : oneOffVolumes(state.fold.view, peers, { app, type: RELEASE_TYPE, slug });
  const [first] = volumes;
  if (first === undefined) return 'no live host can run it: see `kith peers`';
  const why = whyVolumeWaits(volumes, peers);
  return why === null
    ? `"${first.host}" has its volume "${first.name}", but cannot run it, for example for lack of memory: see \`kith peers\``
    : `its ${why}: see \`${nameApp(volumeInfoCommand(first), app?.name)}\``;
}

function tryWrite(work: Work, command: Parameters<typeof write>[1] & { readonly app: AppId }): void {
  const result = write(work, command, { user: 'kith', request: null });
  if (result.ok) return;
  const fields = { app: command.app, reason: result.error.message };
  work.effects.push({ tag: 'alarm', text: 'release phase refused', fields });
}

/** Picks a peer that can run the release command. */
function roomiestFor(work: Work, app: App, whole: SlugRef): PeerId | null {
  const { state } = work;
  const slug = slugFor(whole, RELEASE_TYPE);
  const { memoryMiB } = sizeOf(app.formation.get(RELEASE_TYPE as ProcessType)?.size ?? DEFAULT_SIZE.name);
  const volumes = oneOffVolumes(state.fold.view, peerStatusesIn(state), {
    app,
    type: RELEASE_TYPE,
    slug: whole,
  });
  const able = [ownFacts(work), ...state.facts.values()]
    .filter(({ peer }) => peer === state.self || isUp(work, peer))
    .filter((facts) => (!facts.draining || volumes.length > 0) && facts.runtimeDown === undefined)
    .filter(({ peer }) => peer !== state.self || !state.stopping)
    .filter(({ arch }) => slugOn(app, slug, arch) !== null)
    .filter((facts) => volumes.every(({ peer, stopped }) => peer === facts.peer && stopped === null))
    .filter(
      ({ runtime }) =>
        (slug.format !== 'image' && app.group === null && !isIsolated(app)) || runtime === 'docker',
    )
    .filter((facts) => runsStack(facts, slug.stack))
    .filter((facts) => whyNoStart(facts, containerRulesOf(app, RELEASE_TYPE, slug)) === null)
    .filter((facts) => spareOf(facts) >= memoryMiB);
  const near = nearApp(peerStatusesIn(state), app);
  const [best = null] = bestFirst(able, [
    ({ disk }) => dataDiskTrouble(disk) === null,
    near.bound,
    near.running,
    ({ blobs, arch }) => blobs.includes((slugOn(app, slug, arch) ?? slug).id),
    spareOf,
  ]);
  return best;
}

function isUp({ state }: Work, peer: PeerId): boolean {
  const isMember = state.fold.view.members.get(peer)?.state === 'member';
  return isMember && verdictOf(state.membership, peer) === 'alive';
}

function spareOf({ capacity, dynos, oneOffs }: PeerFacts): number {
  return [...dynos, ...oneOffs].reduce((spare, dyno) => spare - reservedBy(dyno), capacity.memoryMiB);
}

function forgetSettled(work: Work): void {
  const { state } = work;
  for (const id of state.releasesStuck.keys()) {
    const isDue = state.releasesDue.due.some(({ release }) => release.id === id);
    if (!isDue) state.releasesStuck = withoutEntry(state.releasesStuck, id);
  }
  forgetRuns(work);
}
