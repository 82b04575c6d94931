import type { PeerId } from '../../ids.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { currentSlug } from '../../ledger/releases/current-release.ts';
import { slugFor } from '../../ledger/releases/type-images.ts';
import { mayGetVariants } from '../../deploys/variants/plan-variants.ts';
import { slugOn } from '../../ledger/releases/variants.ts';

/** Warns if the cluster has other hosts, but none has the architecture to take over a new volume's dynos. */
export function partnerWarnings(app: App, peers: readonly PeerStatus[], host: PeerId): readonly string[] {
  const own = peers.find(({ peer }) => peer === host)?.facts;
  const others = peers.filter(({ peer }) => peer !== host).map(({ facts }) => facts);
  const slug = currentSlug(app);
  const needed = slug && slugFor(slug, 'web').arch;
  if (own == null || others.length === 0 || needed === 'any') return [];
  const runsOn = (arch: string): boolean => slug !== null && slugOn(app, slugFor(slug, 'web'), arch) !== null;
  if (needed !== null && !runsOn(own.arch))
    return [
      `"${own.name}" is ${own.arch}, while "${app.name}" is built for ${needed}. Dynos that mount the volume need a release for ${own.arch}`,
    ];
  // A host that is off may be of any architecture.
  if (others.some((facts) => facts === null || facts.arch === own.arch || runsOn(facts.arch))) return [];
  const condition =
    slug === null || mayGetVariants(app, slug) ? ` as long as its release runs only on ${own.arch}` : '';
  const pair =
    others.length > 1
      ? `. These hosts share an architecture: ${others
          .map((facts) => facts?.name ?? '')
          .sort()
          .slice(0, 5)
          .join(', ')}`
      : '';
  return [
    `"${own.name}" is the only ${own.arch} host, so no other host could take over "${app.name}"${condition}${pair}`,
  ];
}
