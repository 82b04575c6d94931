/* Chooses the stack image for each start of a dyno on this host. */
import type { DynoLife } from '../../dynos/life/types.ts';
import type { WantedSlot } from '../../dynos/placement/types.ts';
import { inRuntime, stopsFirst } from '../../dynos/placement/wanted.ts';
import type { BlobId } from '../../ids.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { choiceOf, isPatching, type StackChoice } from '../../ledger/cluster/stack-image.ts';
import { readyFallback } from '../../ledger/outcomes/fallback.ts';
import { PATCH_BLAMED_MS_MAX } from '../../outcomes/limits.ts';
import { slugOn } from '../../ledger/releases/variants.ts';
import type { View } from '../../ledger/view.ts';
import type { adoptLife } from '../../dynos/life/life.ts';
import { factsOf } from '../facts/ask-facts.ts';
import { liveDynos, type LiveDyno } from '../../lib/reports/live-dynos.ts';
import { peerStatusesIn } from '../peer-statuses.ts';
import type { PeerState } from '../state.ts';

/** A label never changes, so it tells of a comparison long after that has ended. */
const RESUMED_MS_MAX = 10 * 60_000;

type AdoptedDyno = Parameters<typeof adoptLife>[0];
type Host = Pick<PeerState, 'fold' | 'identity'>;
type Start = Pick<DynoLife, 'slot' | 'trial'>;

/** Undefined if the slot's dynos on this host do not run on an image of the cluster. */
export function choiceHere({ fold, identity }: Host, slot: WantedSlot): StackChoice | undefined {
  if (slot.format === 'image' || (slot.stack === undefined && identity.takesDefaultStack !== true))
    return undefined;
  return choiceOn(fold.view, slot, identity.arch);
}

export function choiceAt(state: PeerState, dyno: LiveDyno): StackChoice | undefined {
  return dyno.root === undefined
    ? undefined
    : choiceOn(state.fold.view, dyno, factsOf(state, dyno.peer)?.arch ?? '');
}

function choiceOn(
  view: View,
  of: Pick<WantedSlot, 'app' | 'release'>,
  arch: string,
): StackChoice | undefined {
  const app = view.apps.get(of.app);
  const slug = app?.releases.get(of.release)?.slug;
  const variant = app && slug && slugOn(app, slug, arch);
  return app && variant ? choiceOf(view, app, variant, arch) : undefined;
}

/** The slot on each image that a start here may get, the proven one first. */
export function onEachRoot(host: Host, slot: WantedSlot): readonly WantedSlot[] {
  const choice = choiceHere(host, slot);
  if (choice === undefined) return [slot];
  const roots = new Set([(choice.former ?? choice.wanted).id, choice.wanted.id]);
  return [...roots].map((root) => ({ ...slot, root }));
}

/** @param isPlanned the dyno replaces one that can serve until the image is ready, unlike after a crash or takeover */
export function startOf(state: PeerState, wanted: WantedSlot, isPlanned: boolean): Start {
  const slot = inRuntime(wanted, state.identity.runtime);
  const choice = choiceHere(state, slot);
  if (choice === undefined) return { slot, trial: undefined };
  const root = rootOf(state, slot, choice, isPlanned);
  const rooted = { ...slot, root };
  if (root !== choice.current.id || (choice.former === undefined && choice.footing.proven !== undefined))
    return { slot: rooted, trial: undefined };
  const old = servingBeside(state, slot);
  // An adopted dyno may not name its image, and is then the only way back.
  if (choice.former === undefined && (old === undefined || old.slot.root !== undefined))
    return { slot: rooted, trial: undefined };
  return {
    slot: rooted,
    trial: {
      image: root,
      stage: 'trying',
      isHidden: old !== undefined && slot.listens,
      ...(old?.hasEnded && { mayEnd: true }),
    },
  };
}

/** A failure on a new image is followed by a start on the former one, which shows whether the image was the cause. */
export function restartOf(state: PeerState, life: DynoLife, now: number): Start & Pick<DynoLife, 'crashes'> {
  const { slot, trial, crashes, lastEnd = 'crashed' } = life;
  const former = choiceHere(state, slot)?.former?.id;
  const next = life.hasEnded && !slot.listens ? startAfterEnd(state, life) : undefined;
  if (next !== undefined) return { ...next, crashes };
  if (trial === undefined) return { ...startOf(state, slot, false), crashes };
  const isCovered = servingBeside(state, slot) !== undefined;
  if (trial.stage === 'comparing' || former === undefined || !isAvailable(state, former))
    return { ...startOf(state, slot, isCovered), crashes };
  const isFirst = crashes === 1 || trial.mayEnd === true;
  const failedAfterMs = now - life.launchedAt.mono;
  return {
    slot: { ...slot, root: former },
    // The release is not to blame yet.
    crashes: isFirst ? 0 : crashes,
    trial: {
      image: trial.image,
      stage: 'comparing',
      isHidden: isCovered && slot.listens,
      ...(trial.mayEnd && { mayEnd: true }),
      ...(isFirst &&
        trial.isExcused !== true &&
        failedAfterMs < PATCH_BLAMED_MS_MAX && {
          failure: `${slot.type}.${slot.index} ${lastEnd}`,
          failedAfterMs,
        }),
    },
  };
}

/**
 * Some workers do their work, end with status 0, and are started again. They never stay up for long enough, so that end
 * is their proof: on the former image it begins a trial, and on the new one it passes it.
 */
function startAfterEnd(state: PeerState, { slot, trial }: DynoLife): Start | undefined {
  const choice = choiceHere(state, slot);
  if (choice?.former === undefined || choice.hold !== undefined) return undefined;
  if (slot.root === choice.current.id)
    return trial === undefined || trial.mayEnd ? { slot, trial: undefined } : undefined;
  // It has crashed on the new image, and the ledger has yet to say so.
  if (trial?.mayEnd && trial.failure !== undefined) return { slot, trial };
  const start = startOf(state, slot, state.blobs.includes(choice.current.id));
  return { ...start, trial: start.trial && { ...start.trial, mayEnd: true } };
}

/** The local dyno that serves the slot while a new one starts. */
export function servingBeside({ dynos }: PeerState, slot: WantedSlot): DynoLife | undefined {
  if (stopsFirst(slot)) return undefined;
  return dynos
    .values()
    .find((life) => life.slot.slot === slot.slot && life.state.tag === 'up' && life.trial?.isHidden !== true);
}

/** Whether a database's follower has yet to show that the wanted image works. */
export function awaitsFollower(state: PeerState, app: App, slot: WantedSlot): boolean {
  if (slot.isSeat !== true || slot.index !== 1) return false;
  return liveDynos(app, peerStatusesIn(state)).some((dyno) => {
    if (dyno.peer === state.self || dyno.type !== slot.type) return false;
    const choice = choiceAt(state, dyno);
    return (
      choice !== undefined &&
      (dyno.root !== choice.wanted.id || dyno.phase !== 'up' || dyno.trial === 'trying')
    );
  });
}

/** Fills in the image of a dyno whose record lacks it, and ends a trial that is over. */
export function withRoot(
  host: Host,
  found: AdoptedDyno,
  all: readonly AdoptedDyno[],
  wall: number,
): AdoptedDyno {
  const { slot, trial, exited } = found;
  const launchedAt = found.launchedAt ?? 0;
  if (slot.root === undefined) {
    const choice = choiceHere(host, slot);
    const ofEngine = choice !== undefined && launchedAt >= choice.setAt ? choice.current.id : undefined;
    const root = slot.stack === undefined ? ofEngine : slot.layers[0];
    return root === undefined ? found : { ...found, slot: { ...slot, root } };
  }
  if (trial === undefined) return found;
  const isHidden =
    trial.isHidden === true &&
    all.some((each) => each !== found && each.slot.slot === slot.slot && each.exited === null);
  const choice = choiceHere(host, slot);
  // However long the agent was away, a dyno that nobody has judged must not prove its image.
  const isOpen =
    trial.stage === 'comparing'
      ? wall - launchedAt <= RESUMED_MS_MAX
      : choice?.former !== undefined && choice.current.id === trial.image;
  // A reboot looks like an exit.
  const isOver = exited !== null || !(isHidden || isOpen);
  return { ...found, trial: isOver ? undefined : { ...trial, isHidden } };
}

function rootOf(state: PeerState, slot: WantedSlot, choice: StackChoice, isPlanned: boolean): BlobId {
  const { view } = state.fold;
  const { wanted, former, footing, key } = choice;
  // A start waits for the download, because any other image may be one that the person has ruled out.
  if (choice.hold?.isAsked === true) return wanted.id;
  const app = view.apps.get(slot.app);
  const built = slot.stack === undefined ? undefined : slot.layers[0];
  const mustStay =
    former !== undefined &&
    app !== undefined &&
    (readyFallback(app)?.id === slot.release || awaitsFollower(state, app, slot));
  if (mustStay && isAvailable(state, former.id)) return former.id;
  const wait = state.identity.docker?.awaitsRoom?.find(({ image }) => image === wanted.id);
  const instead = (wait === undefined ? [] : [former?.id, wait.former]).find(
    (id) => id !== undefined && id !== footing.held?.image && state.blobs.includes(id),
  );
  if (instead !== undefined) return instead;
  if (isPlanned && isAvailable(state, wanted.id)) return wanted.id;
  // Nothing would serve during a trial now, and a planned one will follow.
  const prefersFormer = isPatching(view, key) && built !== wanted.id;
  const order = [
    prefersFormer ? former?.id : wanted.id,
    wanted.id,
    former?.id,
    footing.earlier,
    built,
  ].flatMap((id) => (id === undefined || (id === footing.held?.image && id !== wanted.id) ? [] : id));
  return (
    order.find((id) => state.blobs.includes(id)) ?? order.find((id) => isAvailable(state, id)) ?? wanted.id
  );
}

export function isAvailable(state: PeerState, image: BlobId): boolean {
  return (
    state.blobs.includes(image) ||
    peerStatusesIn(state).some(({ verdict, facts }) => verdict === 'alive' && facts?.blobs.includes(image))
  );
}
