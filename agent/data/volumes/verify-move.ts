import { describeProgress } from '../../../src/api/survival/describe-live-copy.ts';
import type { MirrorPart } from '../../../src/interfaces/mirrors.ts';
import type { VolumeRef } from '../../../src/interfaces/volumes.ts';
import { mirrorOf } from '../../../src/ledger/volumes/holders.ts';
import { mirrorStatus } from '../../../src/lib/reports/mirror-status.ts';
import { planHandover } from '../../../src/data/live-copies/plan-verification.ts';
import { pause } from '../../lib/waiting/pause.ts';
import type { VolumeWork, VolumeWorkParts } from './volume-work.ts';

const LOOK_MS = 200;

/** Before a move to a third host, mends the volume from its mirror. The move goes on if that fails. */
export async function verifySource(
  parts: VolumeWorkParts,
  work: VolumeWork,
  part: VolumeRef & MirrorPart,
): Promise<void> {
  const { localPeer, mirrors, closing } = parts;
  const { volume } = work.must(part);
  const copy = mirrorOf(volume)?.copy ?? part.copy;
  const isUsable = (): boolean =>
    !closing.aborted && !isHurried(parts) && mirrorStatus(localPeer.peers(), volume)?.isCurrent === true;
  if (copy === part.copy || !isUsable()) return;
  work.say(volume.id, 'verifying');
  if (
    (await mirrors
      .verifierOf(copy)
      ?.start()
      .catch(() => undefined)) === undefined
  )
    return;
  while (isUsable()) {
    const fact = mirrors.verifierOf(copy)?.fact;
    if (fact?.isRunning !== true || fact.problem !== null) return;
    if (fact.progress !== undefined) work.say(volume.id, `verifying, ${describeProgress(fact.progress)}`);
    await pause(LOOK_MS, closing);
  }
}

/** Verifies and mends the copy that is about to take over. */
export async function verifyTarget(
  parts: VolumeWorkParts,
  work: VolumeWork,
  part: VolumeRef & MirrorPart,
): Promise<void> {
  const isSwap = mirrorOf(work.must(part).volume)?.copy === part.copy;
  work.say(part.volume, 'verifying the copy');
  try {
    for (const check of planHandover(isSwap, isHurried(parts)))
      await parts.mirrors
        .verifierOf(part.copy)
        ?.verifyCopy(check, (progress) =>
          work.say(part.volume, `verifying the copy, ${describeProgress(progress)}`),
        );
  } catch (error) {
    // This host's files become the mirror, so they outlive the move.
    if (!isSwap || !isHurried(parts)) throw error;
  }
}

function isHurried({ localPeer }: VolumeWorkParts): boolean {
  const facts = localPeer.peers().find(({ peer }) => peer === localPeer.self)?.facts;
  return facts?.draining === true || facts?.disk?.trouble !== undefined;
}
