import { blobsOfSlug } from '../../ledger/releases/blobs-of-slug.ts';
import { dueReleases } from '../../ledger/releases/release-status.ts';
import type { PeerState } from '../state.ts';
import { variantsOf } from '../../ledger/releases/variants.ts';
import { releasesInUse } from '../../ledger/releases/releases-in-use.ts';

/** The slugs and layers worth keeping unpacked: those of local dynos, and those that any peer might start. */
export function slugsInUse({ fold, dynos }: Pick<PeerState, 'fold' | 'dynos'>): ReadonlySet<string> {
  const current = [...fold.view.names.values()].flatMap((id) => {
    const app = fold.view.apps.get(id);
    if (app === undefined) return [];
    // A pending release needs its slug for the release command, and then for all dynos.
    return [...releasesInUse(app), ...dueReleases(app)].flatMap((release) =>
      release.slug ? [release.slug, ...variantsOf(app, release.slug)].flatMap(blobsOfSlug) : [],
    );
  });
  const running = [...dynos.values()].flatMap(({ slot }) => [slot.slug, ...slot.layers]);
  return new Set([...current, ...running]);
}
