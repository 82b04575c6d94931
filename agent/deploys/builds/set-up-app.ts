import { randomBytes } from 'node:crypto';
import { readAppJson, type AppJson } from '../../../src/deploys/builds/app-json.ts';
import { APT_BUILDPACK, lastBuildpacks } from '../../../src/deploys/builds/buildpack-choice.ts';
import { PlatformError } from '../../../src/errors.ts';
import { currentSlug } from '../../../src/ledger/releases/current-release.ts';
import type { SlugRef } from '../../../src/ledger/releases/release-types.ts';
import { visibleText } from '../../../src/lib/text/visible-text.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { CommandContext } from '../../../src/ledger/command.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import { readAppFile } from './app-tree.ts';
import { firstFew } from '../../../src/lib/text/first-few.ts';

const SECRET_BYTES = 32;

export type SetUpPeer = Pick<LocalPeer, 'view' | 'command' | 'seal' | 'open'>;

/** Reads the source's app.json, and skips invalid entries with a warning. Returns null if the file is missing. */
export async function appJsonOf(
  appDir: string,
  app: App,
  environment: string | null,
  print: (line: string) => void,
): Promise<AppJson | null> {
  const text = await readAppFile(appDir, 'app.json');
  if (text === null) return null;
  const { appJson, errors } = readAppJson(text, environment);
  if (appJson !== null) {
    for (const reason of appJson.skipped ?? [])
      print(` !     Skipping an invalid entry of app.json: ${visibleText(reason)}`);
    for (const name of appJson.idleScripts ?? [])
      if (name !== 'pr-predestroy' || environment === 'review')
        print(
          ` !     "scripts.${name}" in app.json has no effect, because Kith runs only "scripts.postdeploy"`,
        );
    return appJson;
  }
  print(` !     Skipping app.json: ${visibleText(errors.join('; '))}`);
  const slug = currentSlug(app);
  if (slug === null) return null;
  print(' !     The settings from its last version stay in effect.');
  return formerAppJson(app, slug);
}

/** A typing error must not end the app's jobs, checks and singletons, or change how it is built. */
function formerAppJson(app: App, { setup, jobs = [], checks, stack }: SlugRef): AppJson {
  const used = lastBuildpacks(app).filter((text) => text !== APT_BUILDPACK);
  return {
    env: [],
    addons: [],
    stack,
    // Detected buildpacks have bare names.
    buildpacks: used.some((text) => text.includes('/')) ? used : [],
    setup: setup ?? { formation: {}, postdeploy: null },
    jobs,
    ...(checks && { checks: { byType: checks, warnings: [] } }),
  };
}

/**
 * Before an app's first deploy, sets unset config vars from app.json in one release, and warns about required ones
 * without a value. Idempotent.
 * @returns the updated app
 */
export async function setUpConfig(
  localPeer: SetUpPeer,
  app: App,
  { env }: Pick<AppJson, 'env'>,
  by: Pick<CommandContext, 'user' | 'act'>,
  print: (line: string) => void,
): Promise<App> {
  const hasRun = app.recent.slugs.length > 0;
  const unset = hasRun ? [] : env.filter(({ key }) => (app.config.get(key)?.value ?? null) === null);
  const given = unset.flatMap(({ key, value }) => {
    if (value === null) return [];
    return [[key, typeof value === 'string' ? value : randomBytes(SECRET_BYTES).toString('hex')] as const];
  });
  if (given.length > 0) {
    try {
      await setConfig(localPeer, app, given, by);
      print(`-----> Setting config vars from app.json: ${given.map(([key]) => key).join(', ')}`);
    } catch (error) {
      if (!(error instanceof PlatformError) || error.status >= 500) throw error;
      print(` !     Skipping the config vars of app.json: ${visibleText(error.message)}`);
    }
  }
  // Many templates use an empty value as a placeholder.
  const lacking = unset
    .filter(({ value, required }) => (value ?? '') === '' && required)
    .map(
      ({ key }) =>
        `app.json requires the config var ${key}, which has no value: kith config:set ${key}=VALUE -a APP`,
    );
  for (const warning of firstFew(lacking)) print(` !     ${warning}`);
  return localPeer.view().apps.get(app.id) ?? app;
}

/** Applies a buildpack's default config vars, except those already set. */
export async function setMissingConfig(
  localPeer: SetUpPeer,
  app: App,
  values: Readonly<Record<string, string>>,
  by: Pick<CommandContext, 'user' | 'act'>,
  print: (line: string) => void,
): Promise<void> {
  const given = Object.entries(values).filter(([key]) => (app.config.get(key)?.value ?? null) === null);
  if (given.length === 0) return;
  await setConfig(localPeer, app, given, by);
  print(`-----> Setting config vars that the app needs: ${given.map(([key]) => key).join(', ')}`);
}

async function setConfig(
  localPeer: SetUpPeer,
  { id }: App,
  given: ReadonlyArray<readonly [string, string]>,
  by: Pick<CommandContext, 'user' | 'act'>,
): Promise<void> {
  const config = Object.fromEntries(given.map(([key, value]) => [key, localPeer.seal(id, key, value)]));
  await localPeer.command(
    { type: 'config.patch', app: id, config },
    { user: by.user, request: null, act: by.act },
  );
}
