import type { AppId, ReleaseId, VolumeId } from '../../ids.ts';
import type { VolumeMount } from '../../interfaces/runtime.ts';
import type { View } from '../../ledger/view.ts';
import type { SlotVolume } from '../../dynos/placement/types.ts';
import { hasOtherWriters } from './other-writers.ts';

export type MountOf = (
  volume: SlotVolume,
  dyno: { readonly app: AppId; readonly type: string; readonly release: ReleaseId },
) => VolumeMount;

/** Reads the view at each start, because a dyno that restarts after a crash has the slot from before a new share. */
export function volumeMounts(view: () => View, folder: (volume: VolumeId, copy: string) => string): MountOf {
  return ({ volume, copy, path, isReadOnly, links }, { app: id, type, release }) => {
    const app = view().apps.get(id);
    const slug = app?.releases.get(release)?.slug ?? null;
    const hasOthers = app === undefined || hasOtherWriters(view(), { app, type, slug }, volume);
    return {
      source: folder(volume, copy),
      path,
      isReadOnly,
      hasOtherWriters: hasOthers,
      ...(links && { links }),
    };
  };
}
