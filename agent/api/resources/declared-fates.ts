import { declaredBy, duePaths } from '../../../src/dynos/containers/plan-declared.ts';
import type { ProcessType } from '../../../src/ids.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { declaredVolumes } from '../../../src/ledger/volumes/declared-volume.ts';
import { DISPOSABLE_VAR } from '../../../src/lib/reports/unkept-data.ts';
import { releaseOfType } from '../../../src/outcomes/records/resumed.ts';
import type { DynoFate } from '../../../src/api/data/ended-data.ts';

/** Takes out of the forecasts what goes into the volume of an image's `VOLUME`, and so never reaches the trash. */
export function withoutDeclared(app: App, fates: readonly DynoFate[]): readonly DynoFate[] {
  return fates.flatMap((fate) => {
    const type = fate.type as ProcessType;
    // A volume takes the files of only one dyno.
    if (fate.state !== 'running' || fates.some((other) => other !== fate && other.type === type)) return fate;
    const isCertain = !app.config.has(DISPOSABLE_VAR) && !app.pins.has(type);
    const paths = [
      ...declaredVolumes(app, type).map(({ mount }) => mount?.path),
      ...(isCertain ? duePaths(app, type, declaredBy(releaseOfType(app, type), type)) : []),
    ];
    const kept = fate.kept.filter(({ folder, isWhole }) => !isWhole || !paths.includes(folder));
    return kept.length + fate.lost.length === 0 ? [] : { ...fate, kept };
  });
}
