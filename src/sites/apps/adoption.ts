/*
 * A new office, or an app that was created again, has a new id. Its order adopts the site's app of the same name, so the
 * data stays where it is.
 *
 * Invariant: only an app that an order once made is adopted, and only after its link or its app at the office has gone.
 */
import type { App } from '../../ledger/apps/app-types.ts';
import type { OrderedCommand, Owned } from '../../ledger/ordered-apps/ordered-types.ts';
import { findLink } from '../../ledger/sites/links.ts';
import type { SiteId } from '../../ledger/sites/site-types.ts';
import type { View } from '../../ledger/view.ts';
import { realName } from '../../lib/settings/dotted-names.ts';
import type { AppOrder, AppsOrder } from './apps-part.ts';
import { lastLiveMark, recorded, type OrderedApp } from './attempts.ts';
import { deployedOf } from './deployed.ts';

/** The apps that have this name at the site, or last had it at their office. The latter come first. */
export function namesakesOf(view: View, name: string): readonly App[] {
  const live = [...view.apps.values()].filter(({ destroyed }) => !destroyed);
  return [
    ...live.filter(({ ordered }) => ordered?.name === name).sort((a, b) => (a.id < b.id ? -1 : 1)),
    ...live.filter((app) => app.name === name),
  ];
}

/** Why the orders of the link `site` may not adopt the app. */
export function whyTaken(view: View, site: SiteId, all: AppsOrder, { name, ordered }: App): string | null {
  const taken = `The site already has another app named "${name}"`;
  if (ordered === undefined) return `${taken}. Rename one of them`;
  const other = ordered.site === site ? undefined : findLink(view, ordered.site);
  if (other !== undefined)
    return `${taken}, from another office. If that office is gone, run \`kith sites:remove ${other.id}\` at the site`;
  const isAlive =
    all.apps.some(({ app }) => app === ordered.source) ||
    all.others?.some((start) => ordered.source.startsWith(start)) === true;
  return isAlive ? `${taken}, which the office has renamed. Rename one of them` : null;
}

/**
 * The new office never knew the app's vars and mounts, so leaving one out must not remove it.
 * @param valueOf reads a config var at the site
 */
export function adopted(
  app: OrderedApp,
  site: SiteId,
  { app: source, config }: AppOrder,
  valueOf: (key: string) => string | null,
): OrderedCommand {
  const { owned, attempt, adoption } = app.ordered;
  const vars = [...new Set([...owned.vars, ...deployedOf(app).vars, ...(adoption?.vars ?? [])])].sort();
  const replaced = Object.entries(config).flatMap(([key, value]) =>
    (valueOf(key) ?? value) === value ? [] : key,
  );
  const fallback = attempt?.fallback ?? null;
  return recorded(app, {
    site,
    source,
    staged: null,
    owned: handedOver(owned),
    attempt: attempt && {
      ...attempt,
      fallback: fallback && { ...fallback, owned: handedOver(fallback.owned) },
    },
    adoption: { vars, news: { after: lastLiveMark(attempt), replaced } },
  });
}

/** The vars from before an adoption that the office does not set. */
export function keptVars({ ordered, config }: App, order: AppOrder): readonly string[] {
  return (ordered?.adoption?.vars ?? []).filter(
    (key) => config.get(key)?.value != null && !Object.hasOwn(order.config, key),
  );
}

/** What the office's operator should know about an adoption. */
export function adoptionText(app: App, order: AppOrder): string | null {
  const news = app.ordered?.adoption?.news;
  const naming = (text: string, keys: readonly string[]): readonly string[] =>
    keys.length === 0 ? [] : [`${text} ${keys.map(realName).join(', ')}`];
  const sentences = [
    ...(news == null ? [] : ['Adopted the app that the site already had, with its data']),
    ...naming('The office replaces its values of', news?.replaced ?? []),
    ...naming('The site keeps config vars that the office lacks:', keptVars(app, order)),
  ];
  return sentences.length === 0 ? null : sentences.join('. ');
}

function handedOver({ settings }: Owned): Owned {
  return { settings: settings.filter(({ kind }) => kind !== 'mount' && kind !== 'share'), vars: [] };
}
