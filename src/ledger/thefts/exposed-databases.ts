import { ALL_ENGINES, serverKind } from '../../lib/databases/engines.ts';
import {
  ADDON_VAR,
  isKithServer,
  PASSWORD_VAR,
  POLICY_VAR,
  PROVIDER_VAR,
  SERVER_TYPE,
  serverVolume,
} from '../../lib/databases/servers.ts';
import type { Addon } from '../addons/addon-types.ts';
import { attachmentVars, isGoing, liveAddons } from '../addons/attachments.ts';
import type { Provider } from '../addons/provider-types.ts';
import type { App } from '../apps/app-types.ts';
import { keepsHistory } from '../wal-history/history-duties.ts';
import { HEAD_BYTES } from '../key-id.ts';
import type { Sealed } from '../values.ts';
import type { View } from '../view.ts';
import { isExposed, type Exposed } from './exposed.ts';
import { databaseCheck, ownServers, serverCheck, type OwnServer } from './password-duties.ts';
import { writerOf } from '../volumes/holders.ts';
import { recoverCommand } from '../volumes/recovery.ts';

/** Kith replaces the first, and the others are not secret. */
const OWN_VARS: readonly string[] = [
  PASSWORD_VAR,
  PROVIDER_VAR,
  POLICY_VAR,
  ADDON_VAR,
  ...ALL_ENGINES.flatMap((kind) => (kind.replicates ? [] : kind.markVar)),
];
const NO_OPTIONS_BYTES = HEAD_BYTES + '{}'.length;

type Candidate = readonly [sealed: Sealed | null | undefined, name: string];

/** The exposed secrets of database servers, their histories, providers and add-ons. */
export function exposedDatabases(view: View): readonly Exposed[] {
  if (view.thefts === undefined) return [];
  const due = ownServers(view.apps).filter((server) => serverCheck(view, server) !== null);
  return [
    ...due.flatMap((server) => ofServer(view, server)),
    ...view.providers.values().flatMap((provider) => ofProvider(view, provider, due)),
    ...liveAddons(view).flatMap((addon) =>
      serverKind(addon.service) === null ? ofAddon(view, addon) : ofDatabase(view, addon),
    ),
    ...view.apps.values().flatMap((app) => [...ofHistory(view, app), ...ofServerConfig(view, app)]),
  ];
}

function ofServer(view: View, { app, volume, provider, password }: OwnServer): readonly Exposed[] {
  const hint = waitsFor(view, app);
  return [
    ...listed(view, 'kith', hint, [
      [password, `the administrator's password of "${app.name}"`],
      [volume?.replication?.secret, `the follower's password of "${app.name}"`],
    ]),
    { name: `the old logins on "${app.name}"`, sealed: provider, by: 'kith', hint },
  ];
}

function ofServerConfig(view: View, app: App): readonly Exposed[] {
  if (app.destroyed || !isKithServer(app)) return [];
  const isOwn = ownServers(view.apps).some((server) => server.app === app);
  const skipped = [...(isOwn ? OWN_VARS : []), ...attachmentVars(view, app).keys()];
  const vars = [...app.config]
    .filter(([key]) => !skipped.includes(key))
    .map(([key, { value }]): Candidate => [value, `the config var ${key} of "${app.name}"`]);
  return listed(view, 'owner', `Set a new value with \`kith config:set KEY=VALUE -a ${app.name}\``, vars);
}

/** A URL that is still exposed after Kith has finished with its own servers belongs to another one. */
function ofProvider(
  view: View,
  { id, manifest, settings }: Provider,
  due: readonly OwnServer[],
): readonly Exposed[] {
  const server = due.find(({ kind }) => kind.provider === id);
  return [
    ...Object.entries(settings).flatMap(([key, value]) => {
      const setting: Candidate = [value, `the setting "${key}" of the provider ${id}`];
      return server === undefined
        ? listed(
            view,
            'owner',
            `Change the password on that server, and end its sessions. Run \`kith providers:set ${id} ${key}\`, then rotate its add-ons' credentials again`,
            [setting],
          )
        : listed(view, 'kith', waitsFor(view, server.app), [setting]);
    }),
    ...listed(
      view,
      'owner',
      'Change it at the provider and in its manifest, then repeat `kith providers:add MANIFEST`',
      [
        [manifest?.password, `the password of the provider ${id}`],
        [manifest?.ssoUrl ? manifest.ssoSalt : null, `the SSO salt of the provider ${id}`],
      ],
    ),
  ];
}

function ofDatabase(view: View, addon: Addon): readonly Exposed[] {
  const [sealed] = addon.config.values();
  if (sealed == null || databaseCheck(view, addon) === null) return [];
  return [
    { name: `the password of the add-on "${addon.name}"`, sealed, by: 'kith', hint: databaseHint(addon) },
  ];
}

function databaseHint(addon: Addon): string {
  if (isGoing(addon)) return 'It ends when the add-on is in the trash. See `kith backups`';
  return addon.rotation?.stage === 'released'
    ? 'The old one works until the last dyno that has it exits, or for 30 minutes at most'
    : 'Kith waits for its server. See `kith doctor`';
}

function ofAddon(view: View, { name, service, config, drainUrl, options }: Addon): readonly Exposed[] {
  return [
    ...listed(
      view,
      'owner',
      `Have the provider ${service} issue new credentials`,
      [...config].map(([key, value]) => [value, `the config var ${key} of the add-on "${name}"`]),
    ),
    ...listed(view, 'owner', 'If it holds a secret, revoke that, and replace the add-on with a new one', [
      [drainUrl, `the log drain URL of the add-on "${name}"`],
      [options.length > NO_OPTIONS_BYTES ? options : null, `the list of options of the add-on "${name}"`],
    ]),
  ];
}

/** Former stores keep their keys, so that they stay readable until they expire. */
function ofHistory(view: View, app: App): readonly Exposed[] {
  const history = view.histories.get(app.id);
  if (history === undefined || !keepsHistory(view, app.id)) return [];
  const which = `the rollback history of "${app.name}"`;
  const buckets = [history.target, ...history.stores.map(({ target }) => target)].filter(
    (target) => target?.type === 's3',
  );
  const keys = buckets
    .filter(({ keyId }, at) => buckets.findIndex((other) => other.keyId === keyId) === at)
    .map(({ secret, keyId }): Candidate => [secret, `the S3 key ${keyId} for ${which}`]);
  return [
    ...listed(view, 'kith', waitsFor(view, app), [[history.stores[0]?.key, `the key of ${which}`]]),
    ...listed(
      view,
      'owner',
      'Delete the key at its provider, and repeat `kith pg:history:set target=URL` with a new one',
      keys,
    ),
  ];
}

function waitsFor({ members }: View, app: App): string {
  const [{ name }, volume] = [app, serverVolume(app)];
  if (volume?.recovery !== undefined)
    return `Its recovery must finish first. If that has stopped, run \`${recoverCommand(app, volume)}\``;
  if (volume !== null && members.get(writerOf(volume))?.state === 'removed')
    return `Its host is gone. Promote its follower or use a backup with \`${recoverCommand(app, volume)}\``;
  if (!app.formation.get(SERVER_TYPE)?.quantity)
    return `Start the server with \`kith ps:scale server=1 -a ${name}\`, or destroy it if nothing needs its data`;
  return `Kith waits for the server to restart, and for its add-ons' new passwords. See \`kith ps -a ${name}\``;
}

function listed(
  view: View,
  by: Exposed['by'],
  hint: string,
  candidates: readonly Candidate[],
): readonly Exposed[] {
  return candidates.flatMap(([sealed, name]) =>
    sealed && isExposed(view, sealed) ? [{ name, sealed, by, hint }] : [],
  );
}
