import { lostSpanText } from '../../ledger/events/lost-writes.ts';
import type { View } from '../../ledger/view.ts';
import { writerOf } from '../../ledger/volumes/holders.ts';
import type { OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';
import type { VolumePlace } from '../../ledger/volumes/volume-types.ts';
import { peerRef } from '../peer-names.ts';
import { isoTime } from '../../lib/text/iso-time.ts';

export type Takeover = {
  readonly cause: 'failover' | 'forced';
  readonly from: VolumePlace;
  readonly title: string;
  readonly loss: string;
  /** Where the later writes are. */
  readonly whereabouts: string;
};

/** Describes the volume's latest move, if its mirror took over without the writer. */
export function takeoverOf(view: View, { app, volume }: OwnedVolume): Takeover | null {
  const { handover, from } = volume;
  if (handover === undefined || handover.cause === 'switch' || from === null) return null;
  const former = peerRef(view, from.peer).name;
  const verb = handover.cause === 'failover' ? 'failed over to' : 'was recovered from';
  const span = lostSpanText(view.timeline, {
    ...handover,
    copy: from.copy,
    isForced: handover.cause === 'forced',
  });
  return {
    cause: handover.cause,
    from,
    title: `The volume "${volume.name}" of "${app.name}" ${verb} its live copy on "${peerRef(view, writerOf(volume)).name}"`,
    loss: `It lacks what "${former}" wrote after ${isoTime(handover.asOf)}: ${span}`,
    whereabouts:
      view.members.get(from.peer)?.state === 'removed'
        ? `"${former}" was removed, so those writes are only on its disk, under volumes/ in the data directory`
        : `If "${former}" returns, it sets its files aside, and \`kith backups\` lists them`,
  };
}
