import type { VNode } from 'preact';
import { describeRestoreProgress } from '../../src/api/data/running-restore.ts';
import { useResource } from '../lib/resource.ts';
import { Notice } from '../parts/notice.tsx';

/** Shows the restores of one app, or of all. */
export function RunningRestores({ app }: { readonly app?: string }): VNode {
  const all = useResource('/kith/running-restores', { everyMs: 2_000 }).data ?? [];
  return (
    <>
      {all
        .filter((each) => app === undefined || each.app.name === app)
        .map((each) => (
          <Notice key={each.volume.id} tone="info" message={`Restoring ${describeRestoreProgress(each)}`} />
        ))}
    </>
  );
}
