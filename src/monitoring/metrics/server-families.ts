import type { ServerStatus, UsedServer } from '../../api/servers/status-types.ts';
import type { App } from '../../ledger/apps/app-types.ts';
import { family, type Point } from './exposition.ts';

const SURVIVAL = { no: 0, manual: 1, automatic: 2 } as const;

const PER_SERVER: readonly (readonly [
  name: string,
  help: string,
  read: (status: ServerStatus) => number | null,
])[] = [
  ['up', 'Whether the server accepts writes.', (status) => Number(status.accepts_writes)],
  [
    'survival',
    'Would survive the loss of a host: 0 no, 1 by command, 2 by itself.',
    ({ survives }) => SURVIVAL[survives],
  ],
  ['lag_bytes', 'Data that the follower has not confirmed.', ({ follower }) => follower?.lag_bytes ?? null],
  ['epoch', 'Rises with each new primary.', ({ epoch }) => epoch],
];

/**
 * The metrics of database servers.
 * @param apps the apps that the caller may view
 * @param hostNames the `peer` label by peer id
 */
export function serverFamilies(
  servers: readonly UsedServer[],
  apps: readonly App[],
  hostNames: ReadonlyMap<string, string>,
): readonly string[] {
  const visible = new Set<string>(apps.map(({ id }) => id));
  const shown = servers.map(({ status }) => status).filter(({ app }) => visible.has(app.id));
  const uses = servers.flatMap(({ status: { engine, accepts_writes }, users }) =>
    users
      .filter(({ id }) => visible.has(id))
      .map(({ name }): Point => ({ labels: { app: name, engine }, value: Number(accepts_writes) })),
  );
  // An app can use several Redis servers, and a series must appear only once.
  const used = [...Map.groupBy(uses, ({ labels }) => JSON.stringify(labels)).values()].flatMap(
    (points) => points.find(({ value }) => value === 0) ?? points.slice(0, 1),
  );
  const roles = shown.flatMap(({ app, primary, follower, witness }) =>
    Object.entries({ primary, follower, witness }).flatMap(([role, host]): readonly Point[] => {
      if (host === null) return [];
      const peer = hostNames.get(host.peer.id) ?? host.peer.name;
      return [{ labels: { app: app.name, peer, role }, value: 1 }];
    }),
  );
  return [
    family('kith_app_database_up', "Whether the server of the app's database accepts writes.", used),
    family('kith_database_role', 'The hosts of the primary, the follower and the witness.', roles),
    ...PER_SERVER.map(([name, help, read]) =>
      family(
        `kith_database_${name}`,
        help,
        shown.map((status) => ({ labels: { app: status.app.name }, value: read(status) })),
      ),
    ),
  ];
}
