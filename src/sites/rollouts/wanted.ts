import { encode } from '@ipld/dag-cbor';
import { upgradeResource } from '../../api/hosts/upgrade.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { digest } from '../../ledger/codec.ts';
import { outcomeOf, wantedFormation } from '../../ledger/outcomes/outcome-of.ts';
import type { Release, SlugRef } from '../../ledger/releases/release-types.ts';
import type { EditionFields, Subject } from '../../ledger/rollouts/rollout-types.ts';
import { planOf, rolloutOf } from '../../ledger/rollouts/rollouts.ts';
import { variantKey } from '../../ledger/releases/variants.ts';
import type { UpgradeTarget } from '../../ledger/upgrades/upgrade-types.ts';
import type { View } from '../../ledger/view.ts';
import type { FrozenApp } from '../apps/app-settings.ts';
import { freezeApp, whyNotForSites } from '../apps/freeze-app.ts';
import { closingType } from './closing.ts';
import type { AppId } from '../../ids.ts';
import { returnOf } from './returns.ts';
import { intendedRelease } from '../../ledger/releases/current-release.ts';
import { wantedStacks } from '../stacks/office-stacks.ts';
import type { Stack } from '../../ledger/cluster/cluster-types.ts';

/** What the next edition is made from. */
export type Source = Pick<EditionFields, 'label' | 'mark' | 'returnsTo'> &
  (
    | {
        readonly tag: 'app';
        readonly app: App;
        readonly release: Release;
        readonly slug: SlugRef;
        readonly frozen: FrozenApp;
      }
    | { readonly tag: 'stack'; readonly images: readonly Stack[] }
    | { readonly tag: 'kith'; readonly target: UpgradeTarget }
  );

/** `unproven` waits for the office's own outcome, and `refused` for a user. */
type Withheld = {
  readonly tag: 'unproven' | 'refused';
  readonly why: string;
  /** What will be wanted if the release goes live at the office. */
  readonly starting?: Wanted;
};
type AppSource = Extract<Source, { tag: 'app' }>;

export type Wanted = Source | Withheld;

/** What the sites should get. Only a return leaves while it has failed at the office, or is still being tried there. */
export function wantedAtSites(view: View, peers: readonly PeerStatus[], subject: Subject): Wanted {
  const plan = planOf(view, subject);
  if (subject === 'stack') return wantedStacks(view);
  if (subject !== 'kith') return wantedApp(view, subject);
  const { upgrade: target } = view;
  const { state, hosts } = upgradeResource(view, peers);
  if (target === null || state !== 'done' || !hosts.some(({ version }) => version === target.version))
    return { tag: 'unproven', why: 'this cluster has not finished an upgrade' };
  return { tag: 'kith', label: target.version, mark: digest(`${target.id} ${plan.attempt}`), target };
}

/** The app as it is now, whether or not it may leave. Its settings may not suit the fallback of a held release. */
export function sourceOfApp(view: View, id: AppId): AppSource | Withheld {
  const app = view.apps.get(id);
  const release = app && intendedRelease(app);
  if (app === undefined || !release?.slug) return { tag: 'refused', why: 'it has no code yet' };
  const why = whyNotForSites(view, app, release);
  if (why !== null) return { tag: 'refused', why };
  const { label, slug } = release;
  const { quantities, attempt } = planOf(view, id);
  const frozen = freezeApp(view, app, release, quantities);
  return { tag: 'app', label, mark: markOf({ release, slug, frozen }, attempt), app, release, slug, frozen };
}

function wantedApp(view: View, id: AppId): Wanted {
  const source = sourceOfApp(view, id);
  if ('why' in source) return source;
  const { app, release, label, frozen } = source;
  const sent = rolloutOf(view, id).current?.edition;
  if (sent?.returnsTo !== undefined && sent.mark === source.mark) return source;
  const back = returnOf(app, rolloutOf(view, id), frozen);
  if (back !== null && closingType(view, id, back.frozen) === undefined)
    return { ...source, ...back, mark: markOf({ ...source, ...back }, planOf(view, id).attempt) };
  const type = closingType(view, id, frozen);
  const proven: Wanted =
    type === undefined
      ? source
      : {
          tag: 'refused',
          why: `the sites would run no ${type} dyno. If you want that, pass ${type}=0 to sites:deploy`,
        };
  const isIdle = wantedFormation({ ...app, current: release.id }, release).length === 0;
  const state = isIdle ? 'idle' : outcomeOf(app, release)?.state;
  if (state === 'pending')
    return { tag: 'unproven', why: `${label} is still starting in this cluster`, starting: proven };
  if (state === 'failed')
    return {
      tag: 'unproven',
      why: `${label} failed in this cluster. If it runs only at sites, scale it to 0 here`,
    };
  return proven;
}

function markOf(
  { release, slug, frozen }: Pick<AppSource, 'release' | 'slug' | 'frozen'>,
  attempt: number,
): string {
  // A release that changes only the vars of the office's add-ons must not restart the sites.
  const essence = {
    ...frozen,
    release: variantKey(slug),
    values: frozen.vars.map((key) => release.config.get(key)?.value ?? null),
  };
  // This encoding sorts keys, so all peers get the same mark.
  return digest(encode([essence, attempt]));
}
