import { movingPaths } from '../../../src/outcomes/declared-files.ts';
import type { PeerStatus } from '../../../src/interfaces/local-peer.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { View } from '../../../src/ledger/view.ts';
import { declaredVolumes } from '../../../src/ledger/volumes/declared-volume.ts';
import type { DynoFate } from '../../../src/api/data/ended-data.ts';

/** Takes out of the forecasts what goes into the volume of an image's `VOLUME`, and so never reaches the trash. */
export function withoutDeclared(
  view: Pick<View, 'apps'>,
  peers: readonly PeerStatus[],
  app: App,
  fates: readonly DynoFate[],
): readonly DynoFate[] {
  return fates.flatMap((fate) => {
    const { type } = fate;
    // A volume takes the files of only one dyno.
    if (fate.state !== 'running' || fates.some((other) => other !== fate && other.type === type)) return fate;
    const paths = [
      ...declaredVolumes(app, type).map(({ mount }) => mount?.path),
      ...movingPaths(view, peers, { app, type }),
    ];
    const kept = fate.kept.filter(({ folder, isWhole }) => !isWhole || !paths.includes(folder));
    return kept.length + fate.lost.length === 0 ? [] : { ...fate, kept };
  });
}
