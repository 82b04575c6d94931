import { boundHosts } from '../../deploys/images/image-hosts.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { Release } from '../../ledger/releases/release-types.ts';
import type { View } from '../../ledger/view.ts';
import { isUnderWay, missingVariants } from '../../deploys/variants/plan-variants.ts';

/** Whether a volume or pin ties the app to a host for which the release's variant is under way. */
export function isVariantComing(
  view: View,
  peers: readonly PeerStatus[],
  app: App,
  { slug }: Release,
): boolean {
  const archs = boundHosts(view, app).map((id) => peers.find(({ peer }) => peer === id)?.facts?.arch);
  return (
    archs.length > 0 &&
    missingVariants(view, peers, [app]).some(
      (each) => archs.includes(each.arch) && each.slug.id === slug?.id && isUnderWay(each.state),
    )
  );
}
