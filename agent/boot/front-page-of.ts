import { bestUrl } from '../../src/api/routing/best-url.ts';
import { webUrl } from '../../src/api/routing/web-url.ts';
import type { DynoId } from '../../src/ids.ts';
import { localNameOf } from '../../src/lib/names/local-name.ts';
import { peerStatusesIn } from '../../src/peer/peer-statuses.ts';
import { portsOfSlot } from '../../src/peer/routes/route-dyno-ports.ts';
import type { FrontPage } from '../dynos/health/front-page.ts';
import { isHttp2Slot } from '../peer/http2-dynos.ts';
import type { AgentContext } from './context.ts';
import type { HostServices } from './host-services.ts';

/** How to ask a local web dyno for `/`. Null unless it is up, or about to stop. */
export function frontPageOf(
  { loop, view, keys, router, config, localNames }: AgentContext & HostServices,
  dyno: DynoId,
): FrontPage | null {
  const life = loop.state.dynos.get(dyno);
  const app = life && view().apps.get(life.slot.app);
  if (life?.address == null || !['up', 'draining'].includes(life.state.tag) || app === undefined) return null;
  const { address, slot } = life;
  const protocol = portsOfSlot(slot, view())?.main ?? 'http';
  const best = bestUrl(app, {
    view: view(),
    peers: peerStatusesIn(loop.state),
    router,
    hostDomain: config.domain,
  });
  const { hostname } = new URL(best);
  // As in `urlToOpen`: users are not shown a local name that this host does not announce.
  const isShown = hostname !== localNameOf(app.name) || localNames.answers(hostname);
  const url = isShown ? best : webUrl(app, config.domain, view(), router);
  const domains = [hostname, ...app.domains.values().map((domain) => domain.hostname)];
  // A proxy in front of Kith may serve the twin with or without `www`.
  const bare = (name: string): string => name.replace(/^www\./, '');
  const isOwn = (name: string): boolean =>
    domains.some((own) => (own.startsWith('*.') ? name.endsWith(own.slice(1)) : bare(own) === bare(name)));
  return { url, isOwn, target: { ...address, isHttp2: isHttp2Slot(slot, view(), keys), protocol } };
}
