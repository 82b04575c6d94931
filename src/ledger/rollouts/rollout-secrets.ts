import type { App } from '../apps/app-types.ts';
import type { SiteId } from '../sites/site-types.ts';
import type { Sealed } from '../values.ts';
import type { View } from '../view.ts';
import { appOfSubject, appSites, editionsInUse, liveRollouts } from './rollouts.ts';

export type SiteVar = { readonly site: string; readonly key: string; readonly value: Sealed };

/** The name under which a site's config var is sealed. */
export function siteVarName(site: SiteId, key: string): string {
  return `site/${site}/${key}`;
}

/** An app's own vars at all sites that are still linked. */
export function siteVarsOf(view: View, app: App): readonly SiteVar[] {
  const vars = view.rollouts?.get(app.id)?.vars;
  if (vars === undefined) return [];
  return appSites(view).flatMap(({ id, name }) =>
    [...(vars.get(id) ?? [])].map(([key, value]) => ({ site: name, key, value })),
  );
}

/** The sealed values that orders are made from. */
export function secretsForSites(view: View): readonly Sealed[] {
  return liveRollouts(view).flatMap((rollout) => {
    const app = appOfSubject(view, rollout.subject);
    if (app === undefined) return [];
    const shared = editionsInUse(rollout).flatMap(({ content }) =>
      content.tag === 'app' ? [...(app.releases.get(content.frozen.release)?.config.values() ?? [])] : [],
    );
    return [...shared, ...siteVarsOf(view, app)].flatMap(({ value }) => value ?? []);
  });
}

/** The config vars that a site may know, also from apps that it no longer runs. */
export function varsKnownTo(
  view: View,
  site: SiteId,
): readonly { readonly app: string; readonly shared: readonly string[]; readonly own: readonly string[] }[] {
  return [...(view.rollouts?.values() ?? [])].flatMap(({ subject, sent, vars }) => {
    const app = appOfSubject(view, subject);
    if (app === undefined || sent.sites?.includes(site) === false) return [];
    const own = [...(vars.get(site)?.keys() ?? [])].sort();
    return own.length + sent.vars.length === 0 ? [] : { app: app.name, shared: sent.vars, own };
  });
}
