import type { PeerId } from '../../ids.ts';
import type { Volume, VolumePlace } from './volume-types.ts';

/** The peer whose dynos may write to the volume. Only that peer holds or moves it. */
export function writerOf({ place }: Pick<Volume, 'place'>): PeerId {
  return place.peer;
}

/** Every place that has the files or is receiving them, the writer's first. Until a move is confirmed, that includes the previous one. */
export function holdersOf(volume: Volume): readonly VolumePlace[] {
  const { place, from, ready, roles } = volume;
  return [place, ready ? roles?.follower : from, mirrorOf(volume)].flatMap((each) => each ?? []);
}

/** Where the volume's mirror is or is being built. During a takeover, the roles already call it the primary. */
export function mirrorOf({ place, mirror }: Volume): VolumePlace | null {
  const { primary, follower = null } = mirror?.roles ?? {};
  return primary === undefined || primary.copy === place.copy ? follower : primary;
}

/** The folder that the latest move left, while it stays as a copy. It has all writes up to that move, and none after it. */
export function seedOf({ from, handover, mirror, ready }: Volume): VolumePlace | null {
  return handover?.cause === 'switch' && (mirror?.isOn === true || !ready) ? from : null;
}

/** Whether the volume's dynos need leases, because its mirror may take over unattended. */
export function failsOver({ mirror }: Volume): boolean {
  return mirror?.isOn === true && mirror.failover === 'auto';
}

/** The copies that an app's restore takes from the trash. If the destruction interrupted a move, the previous one returns too. */
export function returningPlaces({ place, from, ready }: Volume): readonly VolumePlace[] {
  return ready || from === null ? [place] : [place, from];
}
