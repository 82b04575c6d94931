import type { ConfigVars } from '../../api/config-vars.ts';
import type { AppId } from '../../ids.ts';
import type { LocalPeer } from '../../interfaces/local-peer.ts';
import { digest } from '../../ledger/codec.ts';
import { siteVarName } from '../../ledger/rollouts/rollout-secrets.ts';
import type { Rollout } from '../../ledger/rollouts/rollout-types.ts';
import {
  allRollouts,
  appOfSubject,
  editionFor,
  filesOf,
  liveRollouts,
  planOf,
  rolloutOf,
} from '../../ledger/rollouts/rollouts.ts';
import type { SiteId } from '../../ledger/sites/site-types.ts';
import type { View } from '../../ledger/view.ts';
import type { AppOrder } from '../apps/apps-part.ts';
import { orderApp } from '../apps/order-app.ts';
import type { SiteFile } from '../files/shipment.ts';
import type { WantedUpgrade } from '../upgrades/upgrade-part.ts';
import { skipsWindow } from './returns.ts';
import { reportAbout, type Reports } from './sights.ts';

type Open = LocalPeer['open'];

/** Throws if a value cannot be unsealed, because the site would stop an app that is left out. */
export function orderedApps(view: View, site: SiteId, open: Open, links: Reports): readonly AppOrder[] {
  return liveRollouts(view).flatMap((rollout) => {
    const app = appOfSubject(view, rollout.subject);
    const edition = editionFor(view, rollout, site);
    if (app === undefined || edition?.content.tag !== 'app') return [];
    const { frozen, shipment: slug } = edition.content;
    const vars = openSiteVars(view, app.id, site, open);
    const report = reportAbout(links, app.id, site);
    const order = orderApp({
      app,
      frozen,
      version: edition.id,
      slug,
      vars,
      at: skipsWindow(rollout, site, edition, report) ? null : planOf(view, app.id).at,
      open,
    });
    return { ...order, varsMark: varsMarkOf(rollout, site), retries: planOf(view, app.id).attempt };
  });
}

/** Uses the sealed values, so it needs no key and reveals nothing. */
export function varsMarkOf({ vars }: Rollout, site: SiteId): string | undefined {
  const own = [...(vars.get(site) ?? [])].map(
    ([key, sealed]) => `${key} ${Buffer.from(sealed).toString('base64')}`,
  );
  return own.length === 0 ? undefined : digest(own.sort().join());
}

export function orderedUpgrade(view: View, site: SiteId): WantedUpgrade | null {
  const edition = view.upgrade === null ? null : editionFor(view, rolloutOf(view, 'kith'), site);
  return edition?.content.tag === 'kith' ? { ...edition.content.packages, edition: edition.id } : null;
}

export function orderedFiles(view: View, site: SiteId): readonly SiteFile[] {
  return allRollouts(view)
    .flatMap((rollout) => editionFor(view, rollout, site) ?? [])
    .flatMap(filesOf);
}

export function openSiteVars(view: View, app: AppId, site: SiteId, open: Open): ConfigVars {
  const own = [...(rolloutOf(view, app).vars.get(site) ?? [])];
  return Object.fromEntries(own.map(([key, sealed]) => [key, open(app, siteVarName(site, key), sealed)]));
}
