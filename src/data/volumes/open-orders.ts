import type { WantedSlot } from '../../dynos/placement/types.ts';
import type { KeepOrder } from '../../interfaces/unkept-files.ts';

export type OpenOrder = KeepOrder & { readonly isMounted: boolean; readonly isSaved: boolean };

/** A dyno that started now would miss its data, or write to a folder that is about to get a volume. */
export function holdsBack(order: OpenOrder, { app, type, volumes }: WantedSlot): boolean {
  return (
    (!order.isMounted && order.app === app && order.type === type) ||
    volumes.some(({ volume }) => order.parts.some((part) => part.volume === volume))
  );
}
