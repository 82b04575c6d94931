import type { View } from '../../../src/ledger/view.ts';
import { forwardedNames } from '../../../src/sites/entrance/plan-entrance.ts';
import { ENTRANCE, LANE } from '../../../src/sites/entrance/protocol.ts';
import { pause } from '../../lib/waiting/pause.ts';
import type { EntranceParts } from './entrance-parts.ts';
import { HomeSide } from './home-side.ts';
import { PublicSide } from './public-side.ts';

const RETRY_MS = 5_000;
/** A round's cost grows with the links, so in a large chain several changes share one. */
const REST_MS_PER_LINK = 2;

/** Runs both ends of entrances. src/sites/entrance/protocol.ts explains how they work. */
export function openEntrances(parts: EntranceParts): Disposable {
  const { localPeer, siteLinks, loop, chores, closing } = parts;
  const opened = new DisposableStack();
  const home = opened.use(new HomeSide(parts));
  const outer = opened.use(new PublicSide(parts));
  siteLinks.orderWith(ENTRANCE, () => ({ names: forwardedNames(localPeer.view()) }));
  siteLinks.serve(LANE, async ({ host }, { id }) => ({
    reply: {},
    stream: (channel) => outer.poolOf(id).add(host, channel),
  }));

  let followed: View | null = null;
  const isRouted = (): boolean => {
    const { sites, https } = localPeer.view();
    return sites === followed?.sites && (followed === null || https === followed.https);
  };
  const choose = (): void => {
    if (isRouted() && !closing.aborted) home.choose();
  };
  chores.keep({
    name: 'route links and entrances',
    watch: () => [localPeer.view().sites, localPeer.view().https],
    isDue: () => !isRouted(),
    retry: { firstMs: RETRY_MS, maxMs: RETRY_MS },
    run: async (signal) => {
      const view = localPeer.view();
      await parts.setSiteRoutes({ ...home.follow(view), ...(await outer.follow(view)) });
      followed = view;
      await pause(REST_MS_PER_LINK * (view.sites?.links.size ?? 0), signal);
      choose();
    },
  });
  opened.defer(loop.changes.listen(choose));
  return opened;
}
