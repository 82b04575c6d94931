import type { AddonResource } from '../../../../src/api/addons/addon.ts';
import {
  describeBlocker,
  describeCost,
  describePostgres,
} from '../../../../src/api/addons/describe-postgres.ts';
import type { OutliersResource, PostgresResource } from '../../../../src/api/addons/postgres.ts';
import { shortened } from '../../../../src/data/databases/postgres-log/mask-statement.ts';
import { messageOf } from '../../../../src/errors.ts';
import type { Client } from '../../api/client.ts';
import type { Screen } from '../../print/screen.ts';

const OUTLIERS_SHOWN = 3;
const STATEMENT_CHARS = 160;

type Activity = { readonly database: PostgresResource | null; readonly outliers: OutliersResource };

/** Never rejects, because the rest of `pg:info` matters most while the server does not answer. */
export async function readActivity(api: Client, { id }: AddonResource, isDown: boolean): Promise<Activity> {
  if (isDown) return { database: null, outliers: { statements: [], why_unavailable: 'The server is down' } };
  let database: PostgresResource | null = null;
  try {
    database = await api.get(`/kith/addons/${id}/postgres`);
    const found = await api.get(`/kith/addons/${id}/outliers`);
    return { database, outliers: { ...found, statements: found.statements.slice(0, OUTLIERS_SHOWN) } };
  } catch (error) {
    return { database, outliers: { statements: [], why_unavailable: messageOf(error) } };
  }
}

export function postgresFacts({
  database,
  outliers,
}: Activity): Readonly<Record<string, string | undefined>> {
  return {
    ...(database && describePostgres(database)),
    Blocked: database?.blockers.length === 0 ? 'none' : undefined,
    Statistics: outliers.why_unavailable === null ? undefined : `unknown. ${outliers.why_unavailable}`,
  };
}

export function showStatements(
  screen: Screen,
  { name, app }: AddonResource,
  { database, outliers }: Activity,
): void {
  const [cause] = database?.blockers ?? [];
  if (database !== null && cause !== undefined) {
    screen.lines(['', 'Lock waits:', ...database.blockers.map((each) => `  ${describeBlocker(each)}`)]);
    if (cause.session !== null)
      screen.note(
        `To roll back that transaction, run \`kith pg:kill ${cause.pid} ${name} --force -a ${app.name}\``,
      );
  }
  const costs = outliers.statements.map(
    (each) => `  ${describeCost(each)}: ${shortened(each.query, STATEMENT_CHARS)}`,
  );
  if (costs.length > 0) screen.lines(['', 'Costliest statements:', ...costs]);
}
