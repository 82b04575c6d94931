import { neededBlobsOf } from '../../ledger/releases/slug-stack.ts';
import { dueReleases } from '../../ledger/releases/release-status.ts';
import type { PeerState } from '../state.ts';
import { variantsOf } from '../../ledger/releases/variants.ts';
import { releasesInUse } from '../../ledger/releases/releases-in-use.ts';
import type { SlugRef } from '../../ledger/releases/release-types.ts';
import { blobsOfSlot } from '../../dynos/placement/slot-on.ts';
import { formerStackImages } from '../../ledger/cluster/stack-image.ts';

/** The slugs and layers worth keeping unpacked: those of local dynos, and those that any peer might start. */
export function slugsInUse({ fold, dynos }: Pick<PeerState, 'fold' | 'dynos'>): ReadonlySet<string> {
  const current = [...fold.view.names.values()].flatMap((id) => {
    const app = fold.view.apps.get(id);
    if (app === undefined) return [];
    // A pending release needs its slug for the release command, and then for all dynos.
    return [...releasesInUse(app), ...dueReleases(app)].flatMap((release) =>
      release.slug
        ? [release.slug, ...variantsOf(app, release.slug)].flatMap((slug) =>
            neededBlobsOf(fold.view, { ...release.slug, ...slug } as SlugRef),
          )
        : [],
    );
  });
  const running = [...dynos.values()].flatMap(({ slot }) => blobsOfSlot(slot));
  const stacks = [...fold.view.stacks.values()].map(({ blob }) => blob);
  const former = [...fold.view.apps.values()].flatMap((app) =>
    formerStackImages(fold.view, app).map(({ id }) => id),
  );
  return new Set([...current, ...stacks, ...former, ...running]);
}
