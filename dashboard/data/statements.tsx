import type { VNode } from 'preact';
import { describeBlocker, describeCost } from '../../src/api/addons/describe-postgres.ts';
import type { AddonResource } from '../../src/api/addons/addon.ts';
import type { PostgresResource } from '../../src/api/addons/postgres.ts';
import { useResource } from '../lib/resource.ts';
import { logLink } from '../lib/route.ts';
import { Loaded, Notice } from '../parts/notice.tsx';
import { Table } from '../parts/table.tsx';

const OUTLIERS_SHOWN = 5;

type Props = { readonly addon: AddonResource; readonly database: PostgresResource };

/** Who blocks whom in a PostgreSQL database, and its costliest statements. */
export function Statements({ addon, database }: Props): VNode {
  const outliers = useResource(`/kith/addons/${addon.id}/outliers`, { everyMs: 60_000 });
  const log = database.logs_to_app ? logLink({ app: addon.app.name, process: 'postgres' }) : null;
  return (
    <>
      {database.blockers.length > 0 && (
        <Notice tone="warning" message="Statements are waiting for a lock">
          {database.blockers.map((blocker) => (
            <p key={blocker.pid}>
              <code>{describeBlocker(blocker)}</code>
            </p>
          ))}
        </Notice>
      )}
      <Loaded from={outliers}>
        {({ statements, why_unavailable: why }) =>
          why === null ? (
            <Table
              rows={statements
                .slice(0, OUTLIERS_SHOWN)
                .map((each, place) => ({ ...each, id: String(place) }))}
              empty="No statements yet."
              columns={{
                'Costliest statements': ({ query }) => <code>{query}</code>,
                'Total time': describeCost,
              }}
            />
          ) : (
            <Notice tone="info" message="The costliest statements are unknown" hint={why} />
          )
        }
      </Loaded>
      {log !== null && <a href={log}>Earlier lock waits and slow statements</a>}
    </>
  );
}
