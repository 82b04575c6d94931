/*
 * Everything that Kith can find wrong is a problem of one kind.
 *
 *   kinds/        declares each kind once: id, subject, severity, text, remedy, alarm, and what explains it
 *   checks/       looks at the cluster, and calls `problem` with what it found. So does each host's self-check
 *   diagnose.ts   runs all checks for `kith doctor`, the dashboard and notifications
 *   alarms.ts     turns problems into the states that `src/monitoring/notifications/` reports
 */
import { AGE_KINDS } from './kinds/age.ts';
import { APP_KINDS } from './kinds/apps.ts';
import { DATABASE_KINDS } from './kinds/databases.ts';
import { HOME_KINDS } from './kinds/homes.ts';
import { HOST_KINDS } from './kinds/hosts.ts';
import { LINK_KINDS } from './kinds/links.ts';
import { NAME_KINDS } from './kinds/names.ts';
import { NETWORK_KINDS } from './kinds/network.ts';
import { ROLLOUT_KINDS } from './kinds/rollouts.ts';
import { RUNTIME_KINDS } from './kinds/runtimes.ts';
import { VOLUME_KINDS } from './kinds/volumes.ts';
import { WORK_KINDS } from './kinds/work.ts';
import type { Description, Given, Kind, Problem, ProblemResource } from './problem-types.ts';

const DECLARED = {
  ...HOST_KINDS,
  ...AGE_KINDS,
  ...RUNTIME_KINDS,
  ...APP_KINDS,
  ...WORK_KINDS,
  ...ROLLOUT_KINDS,
  ...NAME_KINDS,
  ...NETWORK_KINDS,
  ...LINK_KINDS,
  ...DATABASE_KINDS,
  ...VOLUME_KINDS,
  ...HOME_KINDS,
};

export type ProblemId = keyof typeof DECLARED;
export type GivenFor<Id extends ProblemId> = (typeof DECLARED)[Id]['describe'] extends (
  given: infer Found,
) => Description
  ? Found
  : never;

export const KINDS: ReadonlyMap<string, Kind<ProblemId>> = new Map(Object.entries(DECLARED));

type Involved = Partial<Given<'host' | 'peer' | 'app' | 'dyno', { hosts: readonly string[] }>>;

export function problem<Id extends ProblemId>(id: Id, given: GivenFor<Id>): Problem {
  const { severity, describe }: Kind = DECLARED[id];
  const { about = [], hurtsVisitors, ...said } = describe(given as never);
  const { host, hosts = [], peer, app, dyno } = given as Involved;
  return {
    id,
    severity,
    ...((app ?? peer) !== undefined && { clue: { app, host: peer, process: dyno } }),
    ...said,
    ...(hurtsVisitors === true && { hurts_visitors: true }),
    message: `${said.what}${said.why ? `: ${said.why}` : ''}${said.detail ? `. ${said.detail}` : ''}`,
    about: typeof about === 'string' ? about : [id, ...about.map((name) => `"${name}"`)].join(' '),
    involves: { hosts: host === undefined ? hosts : [host, ...hosts], app },
  };
}

export function problemResource(found: Problem): ProblemResource {
  const { id, severity, message, hint, remedy, involves, group, clue } = found;
  const app = found.app ?? involves?.app ?? (remedy && 'app' in remedy ? remedy.app : undefined);
  return {
    id,
    severity,
    message,
    hint,
    ...(app !== undefined && { app }),
    ...(remedy && { remedy }),
    ...(group !== undefined && { group }),
    ...(found.hurts_visitors && { hurts_visitors: true }),
    ...(clue && { clue }),
  };
}
