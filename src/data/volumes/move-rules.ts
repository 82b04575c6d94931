import { PlatformError } from '../../errors.ts';
import type { VolumeId } from '../../ids.ts';
import { quantityOf } from '../../ledger/apps/placement-rules.ts';
import type { View } from '../../ledger/view.ts';
import { writerOf } from '../../ledger/volumes/holders.ts';
import { mountedBy, usersOf } from '../../ledger/volumes/shares.ts';
import { tiedVolumes, type OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { Volume } from '../../ledger/volumes/volume-types.ts';

/** The volumes that a move takes along, including this one. Another app's volumes go only if all have mirrors. */
export function movedTogether(view: Pick<View, 'apps'>, owned: OwnedVolume): readonly OwnedVolume[] {
  const isHere = ({ volume }: OwnedVolume): boolean => writerOf(volume) === writerOf(owned.volume);
  const tied = tiedVolumes(view, owned).filter(isHere);
  if (tied.every(({ volume }) => volume.mirror?.isOn === true)) return tied;
  const running = tiedVolumes(view, owned, (app, type) => quantityOf(app, type) > 0).filter(isHere);
  const areOwn = running.every(({ app, volume }) => app.id === owned.app.id && volume.roles === undefined);
  return areOwn ? running : [owned];
}

/**
 * @param along the volumes that move with it
 * @throws PlatformError `conflict` if the move would separate the volumes of a process type that has dynos
 */
export function mustBeMovable(
  view: Pick<View, 'apps'>,
  owner: App,
  volume: Volume,
  along: readonly VolumeId[] = [],
): void {
  for (const { app, type } of usersOf(view, owner, volume)) {
    if (quantityOf(app, type) === 0) continue;
    const left = mountedBy(view, app, type)
      .flatMap((other) => other.volume ?? [])
      .find(
        (other) =>
          other.id !== volume.id && !along.includes(other.id) && writerOf(other) === writerOf(volume),
      );
    if (left === undefined) continue;
    const of = app.id === owner.id ? '' : ` of "${app.name}"`;
    throw new PlatformError(
      'conflict',
      `Cannot move volume "${volume.name}": ${type}${of} also mounts "${left.name}", and all of a dyno's volumes must be on the same host`,
      { hint: `Run \`kith ps:scale ${type}=0 -a ${app.name}\`, move all its volumes, and scale it up again` },
    );
  }
}
