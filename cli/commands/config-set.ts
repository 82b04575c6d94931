import { parsePairs, patchConfig, showVars, type ConfigVars } from '../lib/deploys/config-vars.ts';
import { perhapsDoubled } from '../lib/deploys/doubled-backslashes.ts';
import { parseEnvFile } from '../lib/deploys/env-file.ts';
import { UsageError } from '../lib/line/cli-error.ts';
import { defineCommand } from '../lib/line/command.ts';
import { SITE_VARS_FLAG } from '../lib/sites/site-vars.ts';
import { readAll } from '../lib/line/prompt.ts';
import { isUnreadFile } from '../lib/line/unread-file.ts';
import { keyValue } from '../../src/lib/text/overridden.ts';

const HINT = 'Example: `kith config:set KEY=value -a APP`';

export default defineCommand({
  ofApp: true,
  flags: { site: SITE_VARS_FLAG },
  args: {
    pairs: {
      is: 'rest',
      summary: 'KEY=value pairs; if omitted, reads lines or JSON from stdin',
      pairs: keyValue,
    },
  },
  details:
    'Reads stdin only if you give no KEY=value. The input can be an .env file, or the output of `config --json` or `config --shell` from ' +
    'kith or heroku. On a terminal, waits until the change is in use, or says why it is not. Scripts do not wait.',
  examples: [
    'kith config:set LANG=en_GB.UTF-8 DEBUG=1',
    'kith config:set < .env',
    'heroku config --json -a old | kith config:set -a new',
  ],
  async run(context) {
    const { screen, args, world } = context;
    const isPiped = args.pairs.length === 0 && world.stdin.isTTY !== true;
    const input = isPiped ? await readAll(world) : '';
    const patch = isPiped
      ? parseInput(input, (warning) => screen.warn(warning))
      : parsePairs(args.pairs, HINT);
    if (Object.keys(patch).length === 0) throw new UsageError('No config var specified', HINT);
    const vars = await patchConfig(context, patch, 'Setting', context.flags.site);
    if (!isPiped && isUnreadFile(world.stdin)) {
      screen.warn(
        'Only the config vars on the command line were set. To read them from stdin, omit all KEY=value arguments',
      );
    }
    const doubled = perhapsDoubled(input);
    if (doubled.length > 0) {
      screen.warn(
        `The value of ${doubled.join(', ')} was set with double backslashes, exactly as given. Before version 11.9, \`heroku config --shell\` ` +
          'doubled backslashes. If the input came from that command, use `heroku config --json` instead',
      );
    }
    if (screen.isJson) return screen.json(vars);
    showVars(context, Object.fromEntries(Object.entries(vars).filter(([key]) => Object.hasOwn(patch, key))));
  },
});

/** Parses an `.env` file or the output of `config --shell` or `config --json`. */
function parseInput(text: string, warn: (warning: string) => void): ConfigVars {
  if (!text.trimStart().startsWith('{')) return parseEnvFile(text, 'stdin', warn);
  const pairs = Object.entries(parseObject(text)).map(([key, value]) => {
    if (typeof value === 'string') return `${key}=${value}`;
    throw new UsageError(`Cannot read the JSON on stdin: the value of "${key}" is not a string`);
  });
  return parsePairs(pairs, HINT);
}

function parseObject(text: string): Readonly<Record<string, unknown>> {
  try {
    return JSON.parse(text) as Readonly<Record<string, unknown>>;
  } catch {
    // Omit the parser's message, which may quote a secret.
    throw new UsageError('Cannot read stdin: it begins with "{" but is not JSON', HINT);
  }
}
