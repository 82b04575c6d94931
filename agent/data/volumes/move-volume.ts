import { whyNotOn } from '../../../src/data/databases/follower-hosts.ts';
import { hasLeader } from '../../../src/data/databases/has-leader.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { PeerId } from '../../../src/ids.ts';
import type { Replicas } from '../../../src/interfaces/replicas.ts';
import type { VolumeRef } from '../../../src/interfaces/volumes.ts';
import { mustAllowHold } from '../../../src/ledger/volumes/hold-rules.ts';
import { writerOf } from '../../../src/ledger/volumes/holders.ts';
import { usersOf } from '../../../src/ledger/volumes/shares.ts';
import { movedTogether, mustBeMovable } from '../../../src/data/volumes/move-rules.ts';
import { moveLive } from './live-move.ts';
import type { VolumeWork, VolumeWorkParts } from './volume-work.ts';
import { mustStrandNoFiles } from '../../../src/outcomes/declared-files.ts';

/** How long the target peer has to confirm a move. It only needs to apply the last round and rename a folder. */
const TAKEN_MS = 60_000;

/**
 * Moves one of this peer's volumes in the way that interrupts its dynos least.
 * @param movePacked sends an archive, which every version of Kith accepts
 * @param mustBeDue may call the move off
 */
export function moveVolume(
  parts: VolumeWorkParts & { readonly replicas: Pick<Replicas, 'switchTo'> },
  work: VolumeWork,
  ref: VolumeRef,
  to: PeerId,
  movePacked: () => Promise<void>,
  mustBeDue?: () => Promise<void>,
): Promise<void> {
  const { localPeer, replicas } = parts;
  const owned = work.must(ref);
  const { app, volume } = owned;
  const refs = movedTogether(localPeer.view(), owned).map((each) => ({
    app: each.app.id,
    volume: each.volume.id,
  }));
  return allAlone(work, refs, `move ${to}`, async () => {
    if (writerOf(volume) === to) return;
    await work.reached(to, `Cannot move volume "${volume.name}"`);
    await mustBeDue?.();
    const [view, peers] = [localPeer.view(), localPeer.peers()];
    for (const each of movedTogether(view, owned))
      for (const user of usersOf(view, each.app, each.volume))
        mustStrandNoFiles(view, peers, user, to, `Cannot move volume "${volume.name}"`);
    const isLive = volume.roles === undefined;
    if (!isLive || refs.length === 1) mustBeMovable(view, app, volume);
    if (hasLeader(app, volume, peers) && whyNotOn(view, peers, owned, to) === null) {
      work.say(ref.volume, 'switching to a follower');
      return replicas.switchTo(ref, to, mustBeDue);
    }
    for (const each of refs) {
      work.mustHaveNoOneOff(each, true);
      mustAllowHold(view, work.must(each), 'move');
    }
    if (!isLive) await parts.mirrors.prepare(ref, to);
    await (isLive ? moveLive(parts, work, refs, to, mustBeDue) : movePacked());
    const see = `See \`kith volumes:info ${volume.name} -a ${app.name}\``;
    // A takeover by this host cannot finish while the move keeps the volumes busy.
    const isOverruled = (): boolean =>
      refs.some((each) => work.must(each).volume.handover?.cause === 'forced');
    await work.until(TAKEN_MS, () => isOverruled() || refs.every((each) => work.must(each).volume.ready), {
      what: `The move of volume "${volume.name}" was not confirmed in time`,
      hint: `The new host will take over the volume as soon as it can. ${see}`,
    });
    if (isOverruled() || work.must(ref).volume.place.copy === volume.place.copy)
      throw new PlatformError(
        'conflict',
        `Cannot move volume "${volume.name}": the new host ${isOverruled() ? 'fell silent, and a copy has taken over' : 'has lost its copy'}`,
        { hint: see },
      );
  });
}

function allAlone(
  work: VolumeWork,
  [first, ...rest]: readonly VolumeRef[],
  key: string,
  run: () => Promise<void>,
): Promise<void> {
  return first === undefined ? run() : work.alone(first, key, () => allAlone(work, rest, key, run));
}
