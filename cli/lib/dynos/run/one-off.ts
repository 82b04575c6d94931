import { ONE_OFF_START_MS } from '../../../../src/dynos/life/timeouts.ts';
import { parseSize } from '../../../../src/dyno-sizes.ts';
import type { DynoResource } from '../../../../src/api/dynos/dyno.ts';
import { UsageError } from '../../line/cli-error.ts';
import type { FlagSpecs, FlagValues } from '../../line/specs.ts';
import { parsePairs } from '../../deploys/config-vars.ts';
import type { Context } from '../../line/context.ts';
import { parseCount } from '../../line/parse-count.ts';
import { joinCommand } from '../../print/quote.ts';
import type { Terminal } from '../../line/terminal.ts';
import { keyValue } from '../../../../src/lib/text/overridden.ts';

export const ENV_FLAG = {
  kind: 'list',
  short: 'e',
  value: 'KEY=VALUE',
  summary: 'environment variable; repeat the flag or separate several with ";"',
  pairs: (word: string) => word.split(';').flatMap((each) => keyValue(each)),
  takes: (value: string) => /^[A-Za-z_]\w*=/.test(value),
} as const;

export const SCRIPT_HELP = 'A script after `sh -c`, and its arguments, arrive as typed.';

export const ONE_OFF_FLAGS = {
  size: {
    short: 's',
    value: 'SIZE',
    summary: 'dyno size',
    takes: (value: string) => parseSize(value) !== null,
  },
  type: { value: 'TYPE', summary: 'run with the name and volumes of this process type (default: run)' },
  'skip-entrypoint': {
    kind: 'boolean',
    summary: "do not run the image's entrypoint, which may start its server",
  },
  env: ENV_FLAG,
  'time-to-live': { value: 'SECONDS', summary: 'stop the dyno after this long (maximum: one day)' },
} as const satisfies FlagSpecs;

/** Flags shared by `run` and `run:detached`. */
type OneOffFlags = FlagValues<typeof ONE_OFF_FLAGS>;

/** @throws UsageError if `words` is empty */
export function commandLine(words: readonly string[]): string {
  if (words.length > 0) return joinCommand(words);
  throw new UsageError('No command was given', 'Example: `kith run -a APP bash`');
}

/** Parses `--env "A=1;B=2"` as Heroku's CLI does, so values cannot contain semicolons. */
export function parseEnv(words: readonly string[]): Readonly<Record<string, string>> {
  const pairs = words.flatMap((word) => word.split(';')).filter((pair) => pair.trim() !== '');
  return parsePairs(
    pairs,
    'Use --env "KEY=value;OTHER=value". Values cannot contain ";". If the flag is meant for your command, put `--` before the command',
  );
}

/** @param attach the terminal to attach to, or null to run detached */
export async function startOneOff(
  context: Context,
  words: readonly string[],
  flags: OneOffFlags,
  attach: Terminal | null,
): Promise<DynoResource> {
  const { size, type, env } = flags;
  const seconds = flags['time-to-live'];
  return context.api.post(
    await context.appPath('/dynos'),
    {
      attach: attach !== null,
      command: commandLine(words),
      env: { ...attach?.env, ...parseEnv(env) },
      ...(size === undefined ? {} : { size }),
      ...(type === undefined ? {} : { type }),
      ...(seconds === undefined ? {} : { time_to_live: parseCount('time-to-live', seconds, 0) }),
      ...(flags['skip-entrypoint'] && { skip_entrypoint: true }),
      ...attach?.params,
    },
    { timeoutMs: ONE_OFF_START_MS },
  );
}
