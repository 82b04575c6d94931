import type { Args } from '../../src/lib/settings/sealed-words.ts';
import type { DynoLife } from '../../src/dynos/life/types.ts';
import { PlatformError } from '../../src/errors.ts';
import type { App } from '../../src/ledger/apps/app-types.ts';
import { settingReferences } from '../../src/ledger/containers/sealed-settings.ts';
import { newestReleases } from '../../src/ledger/releases/release-history.ts';
import type { Release } from '../../src/ledger/releases/release-types.ts';
import { runningConfig } from '../../src/ledger/traffic/addon-changes.ts';
import type { View } from '../../src/ledger/view.ts';
import type { ReleaseVar } from '../../src/lib/settings/platform-vars.ts';
import type { DataKeys } from '../hosts/keys/data-keys.ts';
import { REPLICATED_VAR, SERVER_COMMAND } from '../../src/lib/databases/takes-orders.ts';
import { withRedisTls } from '../../src/lib/databases/redis/tls.ts';
import { replicatedFor } from '../../src/ledger/volumes/roles.ts';

const RELEASES_SEARCHED = 100;

/** The environment of a formation dyno. Throws `not_found` if its release is not in this peer's ledger. */
export function lifeEnvironment({ slot }: DynoLife, view: View, keys: DataKeys): Record<string, string> {
  const app = view.apps.get(slot.app);
  const release = app?.releases.get(slot.release);
  if (app === undefined || release === undefined) {
    throw new PlatformError(
      'not_found',
      `Release "${slot.release}" of app "${slot.app}" was not found on this host`,
    );
  }
  const env = dynoEnvironment(app, release, `${slot.type}.${slot.index}`, keys);
  if (slot.command !== SERVER_COMMAND) return env;
  // The slot may be out of date. Only the current copy of a volume without roles may start by itself.
  const isCurrent = slot.volumes.every(
    ({ volume, copy }) => (app.volumes.get(volume)?.place.copy ?? copy) === copy,
  );
  return {
    ...env,
    [REPLICATED_VAR]: isCurrent && replicatedFor(app, slot.type) === undefined ? 'no' : 'yes',
  };
}

/** Decrypted config vars plus the platform's variables, which take precedence. */
export function dynoEnvironment(
  app: App,
  release: Release,
  name: string,
  keys: DataKeys,
): Record<string, string> {
  const env: Record<string, string> = {};
  for (const [key, { value }] of runningConfig(app, release)) {
    if (value !== null) env[key] = keys.open(app.id, key, value);
  }
  return {
    ...laterArgs(app, env, keys),
    ...withRedisTls(env),
    ...platformVars(app, release),
    DYNO: name,
    PS: name,
  };
}

/** A rollback keeps entrypoints and health checks, so they may refer to config vars that only a later release has. */
function laterArgs(app: App, env: Args, keys: DataKeys): Args {
  const missing = new Set(settingReferences(app).filter((key) => !(key in env)));
  const found: Record<string, string> = {};
  if (missing.size === 0) return found;
  for (const { config } of newestReleases(app).take(RELEASES_SEARCHED)) {
    for (const key of missing) {
      const value = config.get(key)?.value ?? null;
      if (value === null) continue;
      found[key] = keys.open(app.id, key, value);
      missing.delete(key);
    }
    if (missing.size === 0) break;
  }
  return found;
}

/** Vars that the platform gives every dyno besides the app's config. */
function platformVars(app: App, release: Release): Record<ReleaseVar, string> {
  return {
    KITH_APP_NAME: app.name,
    KITH_APP_ID: app.id,
    KITH_RELEASE_VERSION: `v${release.number}`,
    HEROKU_APP_NAME: app.name,
    HEROKU_APP_ID: app.id,
    HEROKU_RELEASE_VERSION: `v${release.number}`,
    HEROKU_RELEASE_CREATED_AT: new Date(release.createdAt).toISOString(),
    HEROKU_SLUG_COMMIT: release.slug?.commit ?? '',
    HEROKU_SLUG_DESCRIPTION: release.description,
  };
}
