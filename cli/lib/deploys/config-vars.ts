import { oversize } from '../../../src/lib/limits/config-size.ts';
import { CONFIG_KEY_PATTERN } from '../../../src/ids.ts';
import { noteChange } from './config-notes.ts';
import { UsageError } from '../line/cli-error.ts';
import type { Context } from '../line/context.ts';
import { patchSiteVars } from '../sites/site-vars.ts';
import { newestReleases } from './releases.ts';
import { isDotted, realName, storedName, withRealNames } from '../../../src/lib/settings/dotted-names.ts';
import { changeReleases, firstWithChange, followChange } from './config-change.ts';
import { warnOfEndedData } from '../data/ended-data.ts';

export type ConfigVars = Readonly<Record<string, string>>;

export const NAME_HINT = 'Names can contain only letters, digits, dots, dashes and _. Start with a letter';

/**
 * Applies a patch (null removes a config var), and says whether it is in use. On a terminal, it waits for that.
 * @param onSaved runs before the wait, which the user may interrupt
 * @returns all config vars afterwards
 */
export async function patchConfig(
  context: Context,
  patch: Readonly<Record<string, string | null>>,
  verb: 'Setting' | 'Unsetting',
  site?: string,
  onSaved?: () => Promise<void>,
): Promise<ConfigVars> {
  const { api, screen } = context;
  // Check sizes here: a peer rejects requests over 1 MiB without reading them, so it could not name the config var.
  const fault = oversize({}, patch);
  if (fault !== null) throw new UsageError(fault.message, fault.hint);
  if (site !== undefined) return patchSiteVars(context, site, patch, verb);
  const app = await context.app();
  const appPath = await context.appPath();
  const names = Object.keys(patch).map(realName).join(', ');
  const [before] = await newestReleases(api, appPath, 1).catch(() => []);
  const began = performance.now();
  const { vars, releases } = await screen.progress(
    `${verb} ${names} on ${screen.app(app)}`,
    async () => ({
      vars: await api.patch(`${appPath}/config-vars`, patch),
      releases: await changeReleases(context).catch(() => []),
    }),
    (saved) => {
      const made = firstWithChange(saved.releases);
      if (made === undefined) return 'saved';
      return saved.releases[0]?.id === before?.id ? 'unchanged' : `saved as ${made.label}`;
    },
  );
  await onSaved?.();
  if (verb === 'Setting' && Object.keys(patch).some(isDotted))
    screen.note('Names with dots or dashes reach only dynos that run an image');
  await followChange(context, Object.keys(patch), releases, releases[0]?.id !== before?.id);
  await noteChange(context, patch);
  if (releases[0]?.id !== before?.id) await warnOfEndedData(context, began);
  return vars;
}

/** Parses `KEY=value` arguments. Values can contain equals signs. */
export function parsePairs(words: readonly string[], hint: string): ConfigVars {
  const pairs = words.map((word): [string, string] => {
    const equals = word.indexOf('=');
    if (equals < 1) throw new UsageError(`Expected KEY=value, got "${word}"`, hint);
    const key = storedName(word.slice(0, equals));
    if (!CONFIG_KEY_PATTERN.test(key)) {
      throw new UsageError(`"${key}" is not a valid config var name`, NAME_HINT);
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
