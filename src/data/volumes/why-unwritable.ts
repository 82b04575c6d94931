import type { PeerId } from '../../ids.ts';
import { isRestoring } from '../../ledger/images/image-trial.ts';
import { isHeldByJob } from '../../ledger/restore-points/points.ts';
import { failsOver, writerOf } from '../../ledger/volumes/holders.ts';
import type { OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';

export type Writer = { readonly self: PeerId; readonly copy: string; readonly hasLease: boolean };

/** Why a file that this peer puts into its copy now could be lost, as a clause. Null if it may write. */
export function whyUnwritable({ app, volume }: OwnedVolume, { self, copy, hasLease }: Writer): string | null {
  if (app.destroyed) return 'its app was destroyed';
  if (writerOf(volume) !== self || volume.place.copy !== copy) return 'it was just moved or restored';
  if ((volume.mirror?.roles?.primary.copy ?? copy) !== copy) return 'its live copy is taking over';
  if (volume.hold !== null) return `a ${volume.hold} is in progress`;
  if (isRestoring(app)) return 'a restore is in progress';
  if (isHeldByJob(app)) return 'a restore point is being saved or restored';
  if (!volume.ready) return 'it has not arrived on its host yet';
  return failsOver(volume) && !hasLease
    ? 'too few hosts confirm that its live copy has not taken over'
    : null;
}
