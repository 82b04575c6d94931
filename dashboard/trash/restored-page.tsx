import type { VNode } from 'preact';
import { groupApps } from '../home/group-apps.ts';
import { Tiles } from '../home/tiles.tsx';
import { namesOf } from '../lib/format.ts';
import { useResource } from '../lib/resource.ts';
import { Title } from '../parts/basics.tsx';
import { Loaded, Notice, Warnings } from '../parts/notice.tsx';
import type { PageProps } from '../props.ts';

export function RestoredPage({ route, overview }: PageProps): VNode {
  return (
    <section class="stack">
      <Title text="Restore from the trash" />
      <Loaded from={useResource(`/kith/trash/apps/${encodeURIComponent(route.name)}/restore`)}>
        {({ apps, waits_for: awaited, warnings, lacks_code, lacks_data }) => (
          <>
            <div role="status">
              {lacks_code || lacks_data ? (
                <Notice tone="warning" message={`The restore of ${namesOf(apps)} is incomplete`} />
              ) : awaited.length === 0 ? (
                <Notice tone="good" message={`Restored ${namesOf(apps)}`} />
              ) : (
                <Notice
                  tone="info"
                  message={`Waiting for ${awaited.join(', ')}`}
                  hint="The restore goes on if you leave this page"
                />
              )}
            </div>
            <Warnings messages={warnings} />
            <Tiles
              groups={groupApps(overview.apps.filter(({ id }) => apps.some((app) => app.id === id)))}
              peers={overview.peers}
            />
          </>
        )}
      </Loaded>
    </section>
  );
}
