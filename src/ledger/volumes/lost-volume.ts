import type { View } from '../view.ts';
import type { Volume } from './volume-types.ts';
import { mirrorOf, seedOf } from './holders.ts';
import type { Fold } from '../fold-state.ts';
import type { VolumeId } from '../../ids.ts';
import { lastViewOf } from './fold-volume.ts';

/** The name of the removed host that had a volume's files, or null if a member has them or is receiving them. */
export function lostWith(view: Pick<View, 'members'>, { place, from, ready, roles }: Volume): string | null {
  const places = [place, ready ? roles?.follower : from].flatMap((each) => each ?? []);
  const holders = places.map(({ peer }) => view.members.get(peer));
  if (!holders.every((member) => member?.state === 'removed')) return null;
  return holders[0]?.name ?? place.peer;
}

/** The name of the member that has the volume's mirror, if any. */
export function mirrorHostName(view: Pick<View, 'members'>, volume: Volume): string | null {
  const seed = volume.ready && volume.mirror?.isAfterMove !== true ? seedOf(volume) : null;
  const place = volume.mirror?.isOn === true ? (mirrorOf(volume) ?? seed) : null;
  const holder = place && view.members.get(place.peer);
  return holder?.state === 'member' ? holder.name : null;
}

/** The message about a lost volume, shared by `volumes`, `ps`, `doctor` and other commands. */
export function lostVolumeText(
  app: string,
  volume: string,
  host: string,
  mirrorHost: string | null = null,
): { readonly found: string; readonly hint: string } {
  if (mirrorHost !== null)
    return {
      found: `was on "${host}", which was removed from the cluster, but has a live copy on "${mirrorHost}"`,
      hint: `Continue with that copy: \`kith volumes:recover ${volume} -a ${app}\``,
    };
  return {
    found: `was on "${host}", which was removed from the cluster: its files are lost`,
    hint: `Recover it from a backup with \`kith volumes:recover ${volume} -a ${app}\`, or start empty with \`kith volumes:create ${volume} -a ${app}\``,
  };
}

/** Whether a lost volume gave way to an empty one of its name while it had a live copy, which may have the last files. */
export function wasReplacedWithCopy({ view, state }: Fold, id: VolumeId): boolean {
  const app = view.apps
    .values()
    .find(({ destroyed, destroyedVolumes }) => !destroyed && destroyedVolumes.has(id));
  const last = app && state.apps.get(app.id)?.volumes.get(id);
  const volume = last && lastViewOf(id, last);
  if (volume?.mirror?.isOn !== true || volume.mirror.inherits !== 'all' || lostWith(view, volume) === null)
    return false;
  return app?.volumes.values().some(({ name }) => name === volume.name) === true;
}
