import { PlatformError } from '../errors.ts';
import type { App } from '../ledger/apps/app-types.ts';
import { quantityOf } from '../ledger/apps/placement-rules.ts';
import type { View } from '../ledger/view.ts';
import { mountedBy, usersOf } from '../ledger/volumes/shares.ts';
import type { Volume } from '../ledger/volumes/volume-types.ts';
import { writerOf } from '../ledger/volumes/holders.ts';

/** @throws PlatformError `conflict` if the move would separate the volumes of a process type that has dynos */
export function mustBeMovable(view: Pick<View, 'apps'>, owner: App, volume: Volume): void {
  for (const { app, type } of usersOf(view, owner, volume)) {
    if (quantityOf(app, type) === 0) continue;
    const left = mountedBy(view, app, type)
      .flatMap((other) => other.volume ?? [])
      .find(({ id, place }) => id !== volume.id && place.peer === writerOf(volume));
    if (left === undefined) continue;
    const of = app.id === owner.id ? '' : ` of "${app.name}"`;
    throw new PlatformError(
      'conflict',
      `Cannot move volume "${volume.name}": ${type}${of} also mounts "${left.name}", and all of a dyno's volumes must be on the same peer`,
      { hint: `Run \`kith ps:scale ${type}=0 -a ${app.name}\`, move all its volumes, and scale it up again` },
    );
  }
}
