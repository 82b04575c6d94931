/*
 * A new password in the ledger does not prove that a server refuses the old one. So each server and database has a check,
 * whose id a worker dismisses when that is true (`agent/data/databases/passwords/replace-passwords.ts`).
 */
import { ALL_ENGINES, serverKind, type ServerKind } from '../../lib/databases/engines.ts';
import { fromValues } from '../../lib/collections/from-values.ts';
import {
  isKithServer,
  PASSWORD_VAR,
  PROVIDER_VAR,
  serverVolume,
  markedKind,
} from '../../lib/databases/servers.ts';
import type { Addon } from '../addons/addon-types.ts';
import type { App } from '../apps/app-types.ts';
import type { Duty } from '../duty.ts';
import { HEAD_BYTES, headOf } from '../key-id.ts';
import type { Sealed } from '../values.ts';
import type { View } from '../view.ts';
import type { Volume } from '../volumes/volume-types.ts';
import { isExposed, mayReplace, secretId } from './exposed.ts';

/** A database server that Kith runs. */
export type OwnServer = {
  readonly app: App;
  readonly kind: ServerKind;
  readonly volume: Volume | null;
  /** Never changes, so it shows whether the server is older than the theft. */
  readonly provider: Sealed;
  readonly password: Sealed;
};

export const ownServers = fromValues((app: App): readonly OwnServer[] => {
  if (app.destroyed || !isKithServer(app)) return [];
  const [provider, password] = [app.config.get(PROVIDER_VAR)?.value, app.config.get(PASSWORD_VAR)?.value];
  // The view has no keys, but the names of the unmarked providers differ in length.
  const kind =
    markedKind(app) ??
    ALL_ENGINES.find((each) => each.replicates && HEAD_BYTES + each.provider.length === provider?.length);
  return provider && password && kind ? [{ app, kind, volume: serverVolume(app), provider, password }] : [];
});

const databases = fromValues((app: App) =>
  [...app.addons.values()].filter(
    ({ service, state }) => serverKind(service) !== null && state === 'provisioned',
  ),
);

/** A key is `passwords/APP/ADDON/CHECK`. A server's key has no add-on. */
export function passwordDuties(view: View): readonly Duty[] {
  if (!mayReplace(view)) return [];
  const checks = [
    ...ownServers(view.apps).map((server) => [server.app.id, '', serverCheck(view, server)]),
    ...databases(view.apps).map((addon) => [addon.app, addon.id, databaseCheck(view, addon)]),
  ];
  return checks
    .filter((parts) => !parts.includes(null))
    .map((parts) => ({
      kind: 'passwords',
      key: `passwords/${parts.join('/')}`,
      needsDisk: true,
    }));
}

/** Null if no check is due. A restore or a forced promotion can bring back old logins, so each calls for a new one. */
export function serverCheck(view: View, server: OwnServer): string | null {
  const { volume, provider, password } = server;
  const forced = volume?.roles?.term ? [volume.roles.term, volume.roles.founder] : [];
  const files = [volume?.id, volume?.replication?.base ?? volume?.place.copy, volume?.from?.copy, ...forced];
  const id = secretId(view, `server ${headOf(password)} ${files.join(' ')}`);
  if (hasExposedPassword(view, server)) return id;
  const mayHaveOldLogins = isExposed(view, provider) || volume?.from != null || forced.length > 0;
  return mayHaveOldLogins && view.thefts?.dismissed.has(id) === false ? id : null;
}

/** Null if no check is due. An add-on's options never change, so they show whether it is older than the theft. */
export function databaseCheck(view: View, addon: Addon): string | null {
  const id = secretId(view, `database ${addon.id}`);
  const isUnchecked = isExposed(view, addon.options) && view.thefts?.dismissed.has(id) === false;
  return isUnchecked || hasExposedConfig(view, addon) ? id : null;
}

export function hasExposedPassword(view: View, { password, volume }: OwnServer): boolean {
  return (
    isExposed(view, password) ||
    (volume?.replication !== undefined && isExposed(view, volume.replication.secret))
  );
}

export function hasExposedConfig(view: View, { config }: Addon): boolean {
  return config.values().some((value) => value !== null && isExposed(view, value));
}
