import type { View } from '../view.ts';
import type { Volume } from './volume-types.ts';

/** The name of the removed host that had a volume's files, or null if a member has them or is receiving them. */
export function lostWith(view: Pick<View, 'members'>, { place, from, ready, roles }: Volume): string | null {
  const places = [place, ready ? roles?.follower : from].flatMap((each) => each ?? []);
  const holders = places.map(({ peer }) => view.members.get(peer));
  if (!holders.every((member) => member?.state === 'removed')) return null;
  return holders[0]?.name ?? place.peer;
}

/** The message about a lost volume, shared by `volumes`, `ps`, `doctor` and other commands. */
export function lostVolumeText(
  app: string,
  volume: string,
  host: string,
): { readonly found: string; readonly hint: string } {
  return {
    found: `was on "${host}", which was removed from the cluster: its files are lost`,
    hint: `Recover it from a backup with \`kith volumes:recover ${volume} -a ${app}\`, or start empty with \`kith volumes:create ${volume} -a ${app}\``,
  };
}
