import type { App } from '../../ledger/apps/app-types.ts';
import { currentSlug } from '../../ledger/releases/current-release.ts';
import type { SlugRef } from '../../ledger/releases/release-types.ts';
import { PROVIDER_VAR, SERVER_TYPE } from './servers.ts';

/** The slug of a server that runs Kith's scripts, which any host can build again. Null for code that a user pushed. */
export function bundledScripts(app: App): SlugRef | null {
  const slug = app.config.has(PROVIDER_VAR) && !app.destroyed ? currentSlug(app) : null;
  if (slug === null || slug.format === 'image' || slug.source !== null) return null;
  const hasHash = /^[0-9a-f]{40}$/.test(slug.commit ?? '');
  return hasHash && slug.processTypes[SERVER_TYPE]?.startsWith('./start') === true ? slug : null;
}
