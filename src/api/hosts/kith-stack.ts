import type { View } from '../../ledger/view.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { EngineStack } from '../../interfaces/stack.ts';
import { archOfKey } from '../../stacks.ts';
import { peerRef } from '../peer-names.ts';
import { isoTime } from '../../lib/text/iso-time.ts';
import type { HostRuntime } from '../../deploys/stack/runtime-types.ts';
import { isRenewalDue, renewerOf } from '../../deploys/stack/plan-renewal.ts';
import type { PackageList, Stack } from '../../ledger/cluster/cluster-types.ts';
import { isRehearsal } from '../../ledger/settings/standing.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { choicesOf, isPatching, stackStanding } from '../../ledger/cluster/stack-image.ts';
import { dynosByApp } from '../../lib/reports/dynos-by-app.ts';

/** The latest search for newer packages. */
export type StackUpdate = {
  readonly state: 'pending' | 'current' | 'changed' | 'failed';
  readonly host: string | null;
  /** The step while it is pending, or the cause of a failure. */
  readonly detail: string | null;
  /** Newer packages that are on hold, or would remove others. */
  readonly held: PackageList | null;
};

/** An app that is not proven on the current image yet. `scheduled` waits for the policy's hour, and `manual` for a restart. */
export type AppBehind = {
  readonly name: string;
  readonly state: 'updating' | 'scheduled' | 'manual' | 'held';
  /** How it failed on the image that is held back. */
  readonly reason: string | null;
  /** Present if a person has asked for the hold. Only a person ends it. */
  readonly on_hold?: true;
};

/** Whether a person holds an app on its former stack image. */
export type StackHoldResource = {
  readonly on_hold: boolean;
  /** During a hold, the dynos that still run on another image, and the process types that lack a dyno which is up. */
  readonly waits_for: readonly string[];
  /** Null if the app is proven on the current image, or has no dynos. */
  readonly behind: AppBehind | null;
  /** The app goes to sites, and each of them has its own hold. */
  readonly has_sites: boolean;
};

/** The stack images in the ledger, and the state of the responding peer's Docker Engine. */
export type StacksResource = {
  readonly stacks: readonly {
    readonly name: string;
    readonly arch: string;
    /** SHA-256 of its `.tar.zst`. */
    readonly blob: string;
    readonly bytes: number;
    readonly updated_at: string;
    /** When apt last had nothing more to install. */
    readonly checked_at: string | null;
    /** What the update that made this image installed. */
    readonly changes: PackageList | null;
    readonly update: StackUpdate | null;
    /** Names of the live peers that have a copy. */
    readonly peers: readonly string[];
  }[];
  /** The stack of new apps, and the stacks that every host can run. */
  readonly default: string;
  readonly on_all_hosts: readonly string[];
  readonly hosts: readonly HostRuntime[];
  /** The cluster has no image and no deployed app, and gives new apps the newest stack. */
  readonly is_new: boolean;
  /** The stack to which an order would move apps that run as processes. */
  readonly moves_to: string | null;
  /** The progress of the first stack, while new database servers wait for it. */
  readonly awaited: string | null;
  /** Whether the setting `patch-stacks` is on. */
  readonly updates_weekly: boolean;
  readonly apps_behind: readonly AppBehind[];
  readonly engine: {
    readonly answers: boolean;
    readonly image: string;
    readonly present: boolean;
    /** The blob that the image was imported from, if any. */
    readonly blob: string | null;
  };
};

export function stacksResource(
  view: View,
  peers: readonly PeerStatus[],
  local: EngineStack,
  now: number,
): Pick<StacksResource, 'stacks' | 'engine'> {
  const { engine: answers, image, present, blob } = local;
  return {
    stacks: [...view.stacks.values()]
      .sort((a, b) => (a.arch < b.arch ? -1 : 1))
      .map((stack) => ({
        name: stack.name,
        arch: archOfKey(stack.arch),
        blob: stack.blob,
        bytes: stack.bytes,
        updated_at: isoTime(stack.setAt),
        checked_at: stack.checkedAt === undefined ? null : isoTime(stack.checkedAt),
        changes: stack.changes ?? null,
        update: updateOf(view, peers, stack, now),
        peers: peers
          .filter(({ verdict, facts }) => verdict === 'alive' && facts?.blobs.includes(stack.blob) === true)
          .map(({ peer }) => peerRef(view, peer).name)
          .sort(),
      })),
    engine: { answers, image, present, blob },
  };
}

export function appsBehind(
  view: View,
  peers: readonly PeerStatus[],
  apps: readonly App[],
): readonly AppBehind[] {
  return apps
    .filter((app) => stackStanding(view, app) !== 'current')
    .map((app): AppBehind => {
      const { name } = app;
      const choices = choicesOf(view, app);
      const [hold] = choices.flatMap((each) => each.hold ?? []);
      const reason = hold?.reason ?? null;
      if (hold !== undefined) return { name, state: 'held', reason, ...(hold.isAsked && { on_hold: true }) };
      const dynos = peers.flatMap(
        ({ verdict, facts }) => (verdict === 'alive' && facts && dynosByApp(facts).get(app.id)) || [],
      );
      if (dynos.some(({ trial }) => trial !== undefined)) return { name, state: 'updating', reason };
      if (!choices.some(({ key }) => isPatching(view, key))) return { name, state: 'manual', reason };
      const waits = choices.some(({ footing }) => footing.waitsSince !== undefined);
      return { name, state: waits ? 'scheduled' : 'updating', reason };
    });
}

function updateOf(view: View, peers: readonly PeerStatus[], stack: Stack, now: number): StackUpdate | null {
  const { check } = stack;
  const renewer = isRehearsal(view) ? undefined : renewerOf(peers, stack);
  const step = renewer?.docker?.renewing;
  // Only the renewer's clock starts a weekly check.
  if (
    renewer !== undefined &&
    (check?.state === 'due' || (step !== undefined && isRenewalDue(view, stack, now)))
  )
    return { state: 'pending', host: renewer.name, detail: step ?? 'waiting to start', held: null };
  if (check === undefined) return null;
  const { state, last, cause, held } = check;
  if (state !== 'due') return { state, host: last && peerRef(view, last.peer).name, detail: cause, held };
  const detail = isRehearsal(view)
    ? 'this cluster is a rehearsal'
    : `no ${archOfKey(stack.arch)} host that runs containers is up. The update starts when one is`;
  return { state: 'failed', host: null, detail, held: null };
}
