import type { WantedSlot } from '../../src/dynos/placement/types.ts';
import { blobsOfSlot } from '../../src/dynos/placement/slot-on.ts';
import { filesKey } from '../../src/lib/names/files-key.ts';
import { UNTIL_STUCK } from '../lib/chores/chore-types.ts';
import { STANDBY_LOOK_MS } from '../lib/standby-look.ts';
import type { DynoManager } from '../peer/dyno-manager.ts';
import type { AgentContext } from './context.ts';
import type { HostServices } from './host-services.ts';

/** The prefetch itself is the first attempt. */
const FIRST_MS = 30_000;

/**
 * Makes the images of a standby again if Docker loses them, as in a prune. A takeover would otherwise wait for that.
 * @returns a function to call with each slot that is prefetched
 */
export function keepStandbyImages(
  { loop, blobs, chores }: AgentContext & HostServices,
  dynos: Pick<DynoManager, 'prepareAhead'>,
): (slot: WantedSlot) => void {
  const slots = new Map<string, WantedSlot>();
  const chore = chores.keepEach({
    name: 'keep the images of standbys',
    due() {
      const { placement, runtimeDown } = loop.state;
      for (const key of slots.keys()) if (!placement.warmth.warmedAt.has(key)) slots.delete(key);
      // Placement asks again for missing blobs, and an absent Engine has its own alarm.
      if (runtimeDown !== null) return [];
      return slots.values().filter((slot) => blobsOfSlot(slot).every((blob) => blobs.has(blob)));
    },
    workOf: ({ type, app }) => `stand by for ${type} of ${app}`,
    inputsOf: (slot) => [filesKey(slot)],
    firstMs: FIRST_MS,
    everyMs: STANDBY_LOOK_MS,
    atOnce: 1,
    withinMs: UNTIL_STUCK,
    run: (slot) => dynos.prepareAhead(slot),
  });
  return (slot) => {
    slots.set(filesKey(slot), slot);
    chore.wake();
  };
}
