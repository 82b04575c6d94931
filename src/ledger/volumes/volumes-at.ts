import type { PeerId } from '../../ids.ts';
import type { App } from '../apps/app-types.ts';
import type { View } from '../view.ts';
import type { Volume } from './volume-types.ts';
import { writerOf } from './holders.ts';

/** Volumes whose only valid copy is on this peer, sorted by app and volume name. */
export function volumesAt(
  view: View,
  peer: PeerId,
): readonly { readonly app: App; readonly volume: Volume }[] {
  return [...view.apps.values()]
    .filter(({ destroyed }) => !destroyed)
    .flatMap((app) => [...app.volumes.values()].map((volume) => ({ app, volume })))
    .filter(({ volume }) => holderOf(volume) === peer)
    .sort((a, b) => compare(nameOf(a), nameOf(b)));
}

/** During a move, the previous peer still holds the files. A volume that was never ready is empty and has no holder. */
function holderOf(volume: Volume): PeerId | null {
  return volume.ready || volume.awaited !== undefined ? writerOf(volume) : (volume.from?.peer ?? null);
}

function nameOf({ app, volume }: { readonly app: App; readonly volume: Volume }): string {
  return `${app.name}/${volume.name}`;
}

const compare = (a: string, b: string): number => (a < b ? -1 : Number(a > b));
