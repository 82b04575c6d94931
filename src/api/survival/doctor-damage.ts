import type { Problem } from '../../examination.ts';
import type { PeerStatus } from '../../interfaces/local-peer.ts';
import type { View } from '../../ledger/view.ts';
import { mirrorStatus } from '../../mirrors/mirror-status.ts';
import { mirroredIn } from '../../mirrors/plan-feeds.ts';
import { describeFiles } from './describe-live-copy.ts';

const MENDED_SHOWN_MS = 7 * 24 * 3_600_000;

/** Reports what the verification of live copies has found. */
export function damageProblems(view: View, peers: readonly PeerStatus[], now: number): readonly Problem[] {
  return mirroredIn(view.apps).flatMap(({ app, volume }) => {
    const { mended = [], damaged = [] } = mirrorStatus(peers, volume)?.verification ?? {};
    const recent = mended.filter(({ at }) => now - at < MENDED_SHOWN_MS);
    const subject = `volume "${volume.name}" of "${app.name}"`;
    const problems: Problem[] = [];
    if (damaged.length > 0)
      problems.push({
        id: 'volume_damaged',
        severity: 'warning',
        message: `Kith cannot mend damaged files of ${subject}: ${describeFiles(damaged)}`,
        hint: `See "Damage that remains" in docs/verification.md. Afterwards, run \`kith volumes:replicate ${volume.name} --verify -a ${app.name}\``,
      });
    if (recent.length > 0)
      problems.push({
        id: 'volume_mended',
        severity: 'info',
        message: `Kith mended damaged files of ${subject} from the other host: ${describeFiles(recent)}`,
        hint: 'If this happens again, replace the disk that had the damage',
      });
    return problems;
  });
}
