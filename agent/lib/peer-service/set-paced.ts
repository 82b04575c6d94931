import type { Duplex } from 'node:stream';

/** Says whether this side's writes give way to other traffic. Only a channel to another host has a link to share. */
export function setPaced(
  channel: Duplex & { setPaced?: (isPaced: boolean) => void },
  isPaced: boolean,
): void {
  channel.setPaced?.(isPaced);
}
