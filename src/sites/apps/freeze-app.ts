import { isKithServer } from '../../lib/databases/servers.ts';
import { DEFAULT_SIZE, parseSize } from '../../dyno-sizes.ts';
import type { ProcessType } from '../../ids.ts';
import { findAddonById, varsOf } from '../../ledger/addons/attachments.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { Setting } from '../../ledger/ordered-apps/setting.ts';
import { RELEASE_TYPE } from '../../ledger/releases/release-status.ts';
import type { Release } from '../../ledger/releases/release-types.ts';
import { domainOfRule } from '../../ledger/traffic/routing-rules.ts';
import type { View } from '../../ledger/view.ts';
import type { FrozenApp, OrderedAddon } from './app-settings.ts';
import { readSettings } from './read-settings.ts';
import { withActiveLinks } from '../../lib/limits/volume-links.ts';

/** A frozen app must fit into one op of 256 KiB, together with the description of its slug. */
const FROZEN_KIB_MAX = 180;

type Quantities = Readonly<Record<string, number>>;

/**
 * What sites get of an app. Peers with the same view give equal results.
 * @param quantities replace the office's numbers of dynos
 */
export function freezeApp(view: View, app: App, release: Release, quantities: Quantities = {}): FrozenApp {
  const kept = withActiveLinks([...app.volumes.values()])
    .toSorted((a, b) => (`${a.name} ${a.id}` < `${b.name} ${b.id}` ? -1 : 1))
    .flatMap(({ name, links }) => (links === undefined ? [] : { name, links }));
  return {
    release: release.id,
    vars: leavingVars(view, app, release),
    settings: [
      ...formationOf(app, release, quantities),
      ...readSettings(view, app).values().filter(isCopied),
    ],
    addons: addonsOf(view, release),
    volumes: [...new Set(app.volumes.values().map(({ name }) => name))].sort(),
    ...(kept.length > 0 && { kept }),
  };
}

/** Completes "Cannot deploy the app to sites: …". */
export function whyNotForSites(view: View, app: App, release: Release): string | null {
  if (release.slug === null) return 'it has no code yet';
  if (isKithServer(app)) return 'it is a database server, and each site sets up its own';
  const kiB = Math.ceil(Buffer.byteLength(JSON.stringify(freezeApp(view, app, release))) / 1_024);
  return kiB > FROZEN_KIB_MAX
    ? `its settings and container files take ${kiB} KiB, and the limit is ${FROZEN_KIB_MAX} KiB`
    : null;
}

function isCopied({ kind, key }: Setting): boolean {
  return kind === 'rule' ? domainOfRule(key) === null : kind !== 'formation' && kind !== 'jobPause';
}

/** A provider may have dropped a var since the release, so the release that wrote the var counts too. */
function leavingVars(view: View, app: App, { config, attachments }: Release): readonly string[] {
  const ofAddons = [...attachments.values()].flatMap((attached) => {
    const addon = findAddonById(view, attached.addon);
    return addon === null ? [] : varsOf(addon, [attached]).flatMap(({ name, value }) => (value ? name : []));
  });
  return [...config]
    .filter(
      ([key, { value, by }]) =>
        value !== null && !ofAddons.includes(key) && app.releases.get(by)?.cause !== 'addon',
    )
    .map(([key]) => key)
    .sort();
}

function addonsOf(view: View, { attachments }: Release): readonly OrderedAddon[] {
  return [...attachments.values()]
    .flatMap(({ addon: id, name, namespace, plan }) => {
      const addon = findAddonById(view, id);
      if (addon === null) return [];
      return { id, plan, as: name, namespace, options: Buffer.from(addon.options).toString('base64') };
    })
    .sort((a, b) => (a.as < b.as ? -1 : 1));
}

/** An office need not run the app itself. If it runs no dyno, sites get the formation of a first deploy. */
function formationOf(app: App, { slug }: Release, quantities: Quantities): readonly Setting[] {
  const types = Object.keys(slug?.processTypes ?? {}).filter(
    (type) => type !== RELEASE_TYPE,
  ) as ProcessType[];
  const isRun = types.some((type) => (app.formation.get(type)?.quantity ?? 0) > 0);
  return types.sort().map((key) => {
    const [entry, declared] = [app.formation.get(key), slug?.setup?.formation[key]];
    const usual = isRun
      ? (entry?.quantity ?? 0)
      : (declared?.quantity ?? Number(key === 'web' || types.length === 1));
    const isSingleton = app.singletons.get(key) ?? declared?.singleton === true;
    const asked = Object.hasOwn(quantities, key) ? quantities[key] : undefined;
    const quantity = Math.min(asked ?? usual, isSingleton ? 1 : Infinity);
    const size = entry?.size ?? (parseSize(declared?.size ?? '') ?? DEFAULT_SIZE).name;
    return { kind: 'formation', key, value: { quantity, size, isSingleton } };
  });
}
