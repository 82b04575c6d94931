import { PlatformError } from '../../../src/errors.ts';
import type { PeerId } from '../../../src/ids.ts';
import { volumeInfoCommand } from '../../../src/dynos/placement/slot-volumes.ts';
import type { SlotVolume } from '../../../src/dynos/placement/types.ts';

/** Throws `conflict` if one of the volumes is being copied, because nothing may write to it during the copy. */
export function mustBeFree(volumes: readonly SlotVolume[], command: string): void {
  const busy = volumes.find(({ stopped }) => stopped !== null);
  if (busy === undefined) return;
  throw new PlatformError('conflict', `Cannot run "${command}": its volume "${busy.name}" ${busy.stopped}`, {
    hint: `Try again when \`${volumeInfoCommand(busy)}\` shows that it is ready`,
  });
}

/** Throws `conflict` if a volume is on another peer, as when this peer or the requester has not seen a move yet. */
export function mustBeHere(volumes: readonly SlotVolume[], self: PeerId, command: string): void {
  const far = volumes.find(({ peer }) => peer !== self);
  if (far === undefined) return;
  throw new PlatformError(
    'conflict',
    `Cannot run "${command}" here: its volume "${far.name}" is on another host`,
    {
      hint: `See \`${volumeInfoCommand(far)}\`, and try again`,
    },
  );
}
