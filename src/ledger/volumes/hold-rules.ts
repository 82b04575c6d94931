import { PlatformError } from '../../errors.ts';
import type { View } from '../view.ts';
import { writerOf } from './holders.ts';
import { recoverCommand } from './recovery.ts';
import { usersOf } from './shares.ts';
import type { OwnedVolume } from './tied-volumes.ts';
import type { VolumeHold } from './volume-types.ts';
import { AWAITED_TEXT } from './awaited-volumes.ts';

/** @throws PlatformError `conflict` if the volume cannot be held for this reason now */
export function mustAllowHold(view: View, { app: owner, volume }: OwnedVolume, why: VolumeHold | null): void {
  mustNotBeAwaited({ app: owner, volume });
  if (!volume.ready || (volume.hold !== null && why !== null)) {
    const found = volume.ready ? `a ${volume.hold} is in progress` : 'it is not ready on its host yet';
    throw new PlatformError('conflict', `Cannot copy volume "${volume.name}": ${found}`, {
      hint: `Try again when \`kith volumes:info ${volume.name} -a APP\` shows the volume as ready`,
    });
  }
  // A copy would pass for the newest data. A restore replaces the files, which ends the recovery.
  if (volume.recovery !== undefined && (why === 'move' || why === 'backup')) {
    throw new PlatformError('conflict', `Cannot copy volume "${volume.name}": its recovery is not finished`, {
      hint: `Finish it with \`${recoverCommand(owner, volume)}\``,
    });
  }
  const pinned = usersOf(view, owner, volume).find(
    (user) => user.app.pins.get(user.type)?.peer === writerOf(volume),
  );
  if (why === 'move' && pinned !== undefined) {
    const of = pinned.app.id === owner.id ? '' : ` of "${pinned.app.name}"`;
    throw new PlatformError(
      'conflict',
      `Cannot move volume "${volume.name}": ${pinned.type}${of} is pinned to its host`,
      { hint: `Run \`kith ps:unpin ${pinned.type} -a ${pinned.app.name}\` first` },
    );
  }
}

/** @throws PlatformError `conflict` */
export function mustNotBeAwaited({ app, volume }: OwnedVolume): void {
  if (volume.awaited === undefined) return;
  throw new PlatformError('conflict', `The volume "${volume.name}" of "${app.name}" ${AWAITED_TEXT}`, {
    hint: `Try again when \`kith volumes:info ${volume.name} -a ${app.name}\` shows it as ready`,
  });
}
