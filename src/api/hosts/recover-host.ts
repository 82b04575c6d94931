import type { RecoveryResource } from '../data/backup.ts';
import type { PeerVolume } from '../data/peer-volumes.ts';
import type { PeerResource } from './peer.ts';

export type HostVolumes = Pick<PeerResource, 'volumes' | 'recovering' | 'failed_over'>;
type Failure<Volume, Refusal> = { readonly volume: Volume; readonly error: Refusal };

export function volumesToRecover({
  recovering = [],
  volumes,
  failed_over = [],
}: HostVolumes): readonly PeerVolume[] {
  return [...recovering, ...volumes, ...failed_over];
}

/** Recovers each volume of a dead host. Remove the host only if there are no failures. */
export async function recoverHost<Volume, Refusal>(
  volumes: readonly Volume[],
  recover: (volume: Volume) => Promise<RecoveryResource>,
  isRefusal: (error: unknown) => error is Refusal,
): Promise<{ readonly notes: readonly string[]; readonly failures: readonly Failure<Volume, Refusal>[] }> {
  const notes: string[] = [];
  const failures: Failure<Volume, Refusal>[] = [];
  for (const volume of volumes) {
    try {
      notes.push(...(await recover(volume)).notes);
    } catch (error) {
      // One volume without a backup must not keep the other apps down.
      if (!isRefusal(error)) throw error;
      failures.push({ volume, error });
    }
  }
  return { notes, failures };
}
