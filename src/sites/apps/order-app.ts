import type { LocalPeer, SealOwner } from '../../interfaces/local-peer.ts';
import { ADDON_OPTIONS_KEY } from '../../ledger/addons/addon-types.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { mustRelease } from '../../ledger/apps/decide-app.ts';
import { fileKey } from '../../ledger/containers/container-types.ts';
import { pathOfKey } from '../../ledger/ordered-apps/setting.ts';
import { planOf, rolloutOf } from '../../ledger/rollouts/rollouts.ts';
import { awaitsMigration } from '../../ledger/settings/fold-settings.ts';
import type { View } from '../../ledger/view.ts';
import type { FrozenApp } from './app-settings.ts';
import type { AppOrder, AppsOrder } from './apps-part.ts';

// Vars that the office's add-ons set are never sent, but a user's copy under another name is. Apps that share an
// add-on at the office share one at the site. An add-on of an outside provider needs that provider at the site.

/** Keeps orders short. Two ids that begin alike would only prevent an adoption. */
const ID_START_CHARS = 8;

export type OrderInput = Pick<AppOrder, 'version' | 'slug' | 'at'> & {
  readonly app: App;
  readonly frozen: FrozenApp;
  /** The site's vars, which override the app's. */
  readonly vars: Readonly<Record<string, string>>;
  readonly open: LocalPeer['open'];
};

/** One app's order for one site, with its secrets unsealed. */
export function orderApp({ app, frozen, version, slug, vars, at, open }: OrderInput): AppOrder {
  const { label, config } = mustRelease(app, frozen.release);
  const unseal = (owner: SealOwner, key: string, base64: string): string =>
    open(owner, key, Buffer.from(base64, 'base64'));
  const shared = frozen.vars.flatMap((key) => {
    const sealed = config.get(key)?.value;
    return sealed == null || Object.hasOwn(vars, key) ? [] : [[key, open(app.id, key, sealed)] as const];
  });
  return {
    app: app.id,
    name: app.name,
    version,
    release: label,
    slug,
    at,
    config: Object.fromEntries([...shared, ...Object.entries(vars)].sort(([a], [b]) => (a < b ? -1 : 1))),
    settings: frozen.settings.map((each) => {
      if (each.kind !== 'file' || each.value === null) return each;
      const content = unseal(app.id, fileKey(pathOfKey(each.key)), each.value.content);
      return { ...each, value: { ...each.value, content } };
    }),
    // A site that is given the URL of an existing server needs no add-on.
    addons: frozen.addons
      .filter(({ as }) => !Object.hasOwn(vars, `${as}_URL`))
      .map((each) => ({ ...each, options: unseal(each.id, ADDON_OPTIONS_KEY, each.options) })),
    volumes: frozen.volumes,
    ...(frozen.kept && { kept: frozen.kept }),
  };
}

/** Adds what concerns all of a site's apps. */
export function wholeOrder(view: View, apps: readonly AppOrder[]): AppsOrder {
  if (apps.length === 0) return { apps };
  const others = [...view.apps.values()]
    .filter(({ id, destroyed }) => !destroyed && rolloutOf(view, id).current !== null)
    .flatMap(({ id }) => (apps.some(({ app }) => app === id) ? [] : id.slice(0, ID_START_CHARS)))
    .sort();
  const goesBack = ({ app }: AppOrder): boolean => planOf(view, app).alwaysGoesBack === true;
  return {
    apps: apps.map((order) => (goesBack(order) ? { ...order, strict: false } : order)),
    ...(others.length > 0 && { others }),
    ...(view.settings.has('check-releases') && { checks: true }),
    ...(!awaitsMigration(view, 'strict-deploys') && !apps.every(goesBack) && { strict: true }),
  };
}
