import type { WantedSlot } from '../../dynos/placement/types.ts';
import type { KeepOrder } from '../../interfaces/unkept-files.ts';
import type { View } from '../../ledger/view.ts';
import { declaredVolumes } from '../../ledger/volumes/declared-volume.ts';

export type OpenOrder = KeepOrder & { readonly isMounted: boolean; readonly isSaved: boolean };

/** A dyno that started now would miss its data, or write to a folder that is about to get a volume. */
export function holdsBack(order: OpenOrder, { app, type, volumes }: WantedSlot): boolean {
  return (
    (!order.isMounted && order.app === app && order.type === type) ||
    volumes.some(({ volume }) => order.parts.some((part) => part.volume === volume))
  );
}

/** The slot was planned before its image's `VOLUME` got a volume, so its dyno is about to be replaced. */
export function lacksDeclared({ apps }: Pick<View, 'apps'>, slot: WantedSlot): boolean {
  const app = apps.get(slot.app);
  const made = app === undefined ? [] : declaredVolumes(app, slot.type);
  return made.some(({ id }) => slot.volumes.every(({ volume }) => volume !== id));
}
