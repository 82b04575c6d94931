/*
 * A database server's errors quote the rows, values and statements of every app. No setting of the server removes them
 * all, so only users who can reach all its databases anyway may read its output.
 */
import { PROVIDER_VAR } from '../../src/lib/databases/servers.ts';
import type { App } from '../../src/ledger/apps/app-types.ts';
import type { LogLine } from '../../src/monitoring/logs/line.ts';
import type { Permission } from '../../src/rights.ts';
import { isAllowed, type Caller } from '../../src/api/access.ts';
import type { View } from '../../src/ledger/view.ts';

const HIDDEN = "(hidden: a database server's output needs the permission deploy or operate)";

/** The permission by which the caller reads what the app's dynos print. Null if they have none. */
export function outputPermission(view: View, caller: Caller, app: App): Permission | null {
  const isHidden = app.config.has(PROVIDER_VAR);
  const enough: readonly Permission[] = isHidden ? ['operate', 'deploy'] : ['view'];
  return enough.find((permission) => isAllowed(view, caller, permission, app)) ?? null;
}

/** Keeps the lines about dynos. Those of `app[api]` can quote the server, as after a failed backup. */
export function withoutOutput<Line extends Pick<LogLine, 'source' | 'text'>>(line: Line): Line {
  return line.source === 'heroku' ? line : { ...line, text: HIDDEN };
}
