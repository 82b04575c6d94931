import type { DynoFact } from '../../facts.ts';
import { slotKey } from '../../ids.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import type { Roles } from '../../ledger/volumes/roles-types.ts';
import { seatsOf } from '../../ledger/volumes/roles.ts';
import type { Volume } from '../../ledger/volumes/volume-types.ts';
import type { WantedSlot } from './types.ts';

/**
 * One slot for each copy of a replicated volume. Key and generation belong to the copy, so a promotion restarts no dyno.
 * The index belongs to the role, so the primary is always number 1.
 * @param firstSlot the app's first slot of the type that mounts the volume
 */
export function seatSlots(
  app: App,
  { roles, ...volume }: Volume & { readonly roles: Roles },
  firstSlot: (app: App) => readonly WantedSlot[],
): readonly WantedSlot[] {
  return seatsOf(roles).flatMap(({ peer, copy, slot: number }, at) => {
    const volumes = new Map(app.volumes).set(volume.id, { ...volume, place: { peer, copy } });
    return firstSlot({ ...app, volumes }).map((slot): WantedSlot => {
      // Either dyno may have had that name, so both restart.
      const restart = app.restarts.get(`${slot.type}.2`)?.slice(0, 8);
      return {
        ...slot,
        slot: slotKey(app.id, slot.type, number),
        index: at + 1,
        generation: restart === undefined ? slot.generation : `${slot.generation}.${restart}`,
        isSeat: true,
      };
    });
  });
}

/** An outdated primary serves until its renewed follower has taken over. */
export function awaitsSwitch({ isSeat, index }: WantedSlot, own: readonly DynoFact[]): boolean {
  if (isSeat !== true) return false;
  return own.some(
    ({ replica }) => (index === 1 || replica?.role === 'primary') && replica?.mayRestart !== true,
  );
}
