import { unkeptDynos, unkeptResources } from '../../../api/data/unkept.ts';
import type { PeerStatus } from '../../../interfaces/local-peer.ts';
import type { View } from '../../../ledger/view.ts';
import type { Problem } from '../problem-types.ts';
import { problem } from '../problem.ts';
import { withMoving } from '../../../outcomes/declared-files.ts';

export function unkeptProblems(view: View, statuses: readonly PeerStatus[]): readonly Problem[] {
  const all = withMoving(view, statuses, unkeptDynos(statuses));
  return [...Map.groupBy(all, ({ app }) => app)].flatMap(([id, dynos]) => {
    const app = view.apps.get(id);
    if (app === undefined || app.destroyed) return [];
    return unkeptResources(app, dynos).map((found) =>
      problem('data_outside_volume', { app: app.name, found }),
    );
  });
}
