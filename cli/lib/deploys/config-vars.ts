import { oversize } from '../../../src/lib/limits/config-size.ts';
import { CONFIG_KEY_PATTERN } from '../../../src/ids.ts';
import { noteChange } from './config-notes.ts';
import { UsageError } from '../line/cli-error.ts';
import type { Context } from '../line/context.ts';
import { patchSiteVars } from '../sites/site-vars.ts';
import { newestReleases } from './releases.ts';
import { isDotted, realName, storedName, withRealNames } from '../../../src/lib/settings/dotted-names.ts';
import { warnOfFailedCode } from './serving-release.ts';

export type ConfigVars = Readonly<Record<string, string>>;

/** Several quick changes may follow a failed release before any of them has an outcome. */
const RELEASES_SEARCHED = 10;

/**
 * Applies a patch (null removes a config var) and reports the new release.
 * @returns all config vars afterwards
 */
export async function patchConfig(
  context: Context,
  patch: Readonly<Record<string, string | null>>,
  verb: 'Setting' | 'Unsetting',
  site?: string,
): Promise<ConfigVars> {
  const { api, screen } = context;
  // Check sizes here: a peer rejects requests over 1 MiB without reading them, so it could not name the config var.
  const fault = oversize({}, patch);
  if (fault !== null) throw new UsageError(fault.message, fault.hint);
  if (site !== undefined) return patchSiteVars(context, site, patch, verb);
  const app = await context.app();
  const appPath = await context.appPath();
  const names = Object.keys(patch).map(realName).join(', ');
  const { vars, releases } = await screen.progress(
    `${verb} ${names} and restarting ${screen.app(app)}`,
    async () => ({
      vars: await api.patch(`${appPath}/config-vars`, patch),
      releases: screen.isJson ? [] : await newestReleases(api, appPath, RELEASES_SEARCHED),
    }),
    (done) => `done, ${done.releases[0]?.label ?? 'no release'}`,
  );
  const [made] = releases;
  warnOfFailedCode(screen, releases);
  if (made?.status === 'pending') {
    screen.note(
      `Release command executing: this change takes effect once it succeeds. See kith releases:output ${made.label} -a APP`,
    );
  }
  if (made?.canary !== undefined)
    screen.warn('Only the canary has this change until you run `kith ps:canary --promote -a APP`');
  if (verb === 'Setting' && Object.keys(patch).some(isDotted))
    screen.note('Names with dots or dashes reach only dynos that run an image, on agents with format 10');
  await noteChange(context, patch);
  return vars;
}

/** Parses `KEY=value` arguments. Values can contain equals signs. */
export function parsePairs(words: readonly string[], hint: string): ConfigVars {
  const pairs = words.map((word): [string, string] => {
    const equals = word.indexOf('=');
    if (equals < 1) throw new UsageError(`Expected KEY=value, got "${word}"`, hint);
    const key = storedName(word.slice(0, equals));
    if (!CONFIG_KEY_PATTERN.test(key)) {
      throw new UsageError(
        `"${key}" is not a valid config var name`,
        'Names can contain only letters, digits and _, and cannot start with a digit',
      );
    }
    return [key, word.slice(equals + 1)];
  });
  return Object.fromEntries(pairs);
}

/** Prints aligned `KEY: value` lines. */
export function showVars(context: Context, stored: ConfigVars): void {
  const vars = withRealNames(stored);
  const { screen } = context;
  const width = Math.max(0, ...Object.keys(vars).map((key) => key.length)) + 1;
  for (const [key, value] of Object.entries(vars)) {
    screen.line(`${screen.paint.green(`${key}:`)}${' '.repeat(width - key.length)}${value}`);
  }
}
