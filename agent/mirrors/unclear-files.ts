import { join } from 'node:path';
import type { Problem } from '../../src/examination.ts';
import type { VolumeId } from '../../src/ids.ts';
import type { View } from '../../src/ledger/view.ts';
import { namesOf } from '../lib/volume-files/disk.ts';

/** A peer may report 100 problems in all. */
const VOLUMES_MAX = 10;

/** Reports the files that this host's mirrors saved before an unclear change, until the user deletes them. */
export async function unclearFiles(
  volumesDir: string,
  host: string,
  view: Pick<View, 'apps'>,
): Promise<readonly Problem[]> {
  const dir = join(volumesDir, '.unclear');
  return ((await namesOf(dir)) as VolumeId[]).slice(0, VOLUMES_MAX).map((id) => {
    const app = view.apps.values().find(({ volumes }) => volumes.has(id));
    const subject = app ? `volume "${app.volumes.get(id)?.name}" of "${app.name}"` : 'a destroyed volume';
    return {
      id: 'volume_change_unclear',
      severity: 'warning',
      message: `Files of ${subject} changed or vanished, and the cause may be damage: "${host}" keeps the earlier versions in ${join(dir, id)}`,
      hint: 'Compare them with the volume, and then delete that folder. See "Unclear changes" in docs/verification.md',
    };
  });
}
