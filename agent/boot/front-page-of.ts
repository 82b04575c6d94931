import { bestUrl } from '../../src/api/routing/best-url.ts';
import type { DynoId } from '../../src/ids.ts';
import { peerStatusesIn } from '../../src/peer/peer-statuses.ts';
import { portsOfSlot } from '../../src/peer/routes/route-dyno-ports.ts';
import type { FrontPage } from '../dynos/health/front-page.ts';
import { isHttp2Slot } from '../peer/http2-dynos.ts';
import type { AgentContext } from './context.ts';
import type { HostServices } from './host-services.ts';

/** How to ask a local web dyno for `/`. Null unless it is up. */
export function frontPageOf(
  { loop, view, keys, router, config }: AgentContext & HostServices,
  dyno: DynoId,
): FrontPage | null {
  const life = loop.state.dynos.get(dyno);
  const app = life && view().apps.get(life.slot.app);
  if (life?.address == null || life.state.tag !== 'up' || app === undefined) return null;
  const { address, slot } = life;
  const protocol = portsOfSlot(slot, view())?.main ?? 'http';
  const url = bestUrl(app, {
    view: view(),
    peers: peerStatusesIn(loop.state),
    router,
    hostDomain: config.domain,
  });
  return { url, target: { ...address, isHttp2: isHttp2Slot(slot, view(), keys), protocol } };
}
