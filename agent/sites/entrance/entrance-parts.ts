import type { Logger } from 'pino';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { RouterHandle } from '../../../src/interfaces/router.ts';
import type { Setbacks } from '../../../src/interfaces/setbacks.ts';
import type { SiteLinks } from '../../../src/interfaces/site-links.ts';
import type { SiteRoutes } from '../../../src/network/routing/table.ts';
import type { Changes } from '../../lib/waiting/changes.ts';
import type { Chores } from '../../lib/chores/chores.ts';

export type EntranceParts = {
  readonly localPeer: Pick<LocalPeer, 'self' | 'view' | 'peers'>;
  readonly loop: { readonly changes: Pick<Changes, 'listen'> };
  readonly siteLinks: SiteLinks;
  readonly config: { readonly domain: string | null };
  readonly dir: { readonly path: string };
  readonly router: Pick<RouterHandle, 'httpPort'>;
  readonly routerHost: string;
  readonly setSiteRoutes: (routes: SiteRoutes) => Promise<void>;
  readonly setbacks: Setbacks;
  readonly chores: Chores;
  readonly closing: AbortSignal;
  readonly log: Logger;
};
