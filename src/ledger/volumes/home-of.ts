import type { PeerId } from '../../ids.ts';
import type { View } from '../view.ts';
import { writerOf } from './holders.ts';
import type { Volume } from './volume-types.ts';

/** A volume whose home was never recorded, or was removed from the cluster, is at home where it is. */
export function homeOf({ members }: Pick<View, 'members'>, volume: Volume): PeerId {
  const peer = volume.home?.peer;
  return peer !== undefined && members.get(peer)?.state === 'member' ? peer : writerOf(volume);
}

export function isAway(view: Pick<View, 'members'>, volume: Volume): boolean {
  return homeOf(view, volume) !== writerOf(volume);
}
