import { findCommand } from '../../commands.ts';
import { CliError } from '../line/cli-error.ts';
import { adviceFor } from '../../../src/lib/manual/find-task.ts';

const GITHUB = 'To deploy from a git host, see `kith help repo:connect`';
const TESTS = 'Run tests in a one-off dyno: `kith run -a APP COMMAND`';
const FAVORITES = 'Kith has no favorites. To list all apps, run `kith apps`';
const SCALING = 'Kith does not scale by itself. Use `kith ps:scale -a APP`';

/**
 * The commands that send the token to a fixed host of Heroku's, or save it for one, each with what to do instead.
 * test/cli/heroku-guard.test.ts compares them with the CLI's source.
 */
export const SENDS_TOKEN: Readonly<Record<string, string>> = {
  'accounts:add': 'Kith keeps its own logins. See `kith help login`',
  'apps:errors': 'See `kith logs -a APP` and `kith doctor`',
  'apps:favorites': FAVORITES,
  'apps:favorites:add': FAVORITES,
  'apps:favorites:remove': FAVORITES,
  ci: TESTS,
  'ci:debug': TESTS,
  'ci:info': TESTS,
  'ci:last': TESTS,
  'ci:rerun': TESTS,
  'ci:run': TESTS,
  dashboard: 'Run `kith dashboard`',
  'mcp:start': "Kith's API is described at /openapi.json",
  notifications: 'See `kith events` and `kith help notify:add`',
  'pg:diagnose': 'See `kith pg:outliers -a APP` and `kith pg:ps -a APP`',
  'pipelines:connect': GITHUB,
  'pipelines:diff': 'Run `kith pipelines:diff -a APP`',
  'pipelines:setup': GITHUB,
  'ps:autoscale:disable': SCALING,
  'ps:autoscale:enable': SCALING,
};

const DATA_ALIASES: Readonly<Record<string, string>> = {
  pg: 'pg:info',
  psql: 'pg:psql',
  redis: 'redis:info',
};
/** The other commands of these topics need only the Platform API. */
const NEEDS_DATA_SERVICES = /^(?:pg:|redis:(?!promote$)|data:(?!pg:(?:create|destroy|docs)$))/;

/**
 * Decides who runs a line of the Heroku CLI.
 * @returns the name of Kith's command that replaces the first word, or null for the Heroku CLI
 * @throws CliError if nobody can
 */
export function ownCommandFor(words: readonly string[]): string | null {
  const [first = ''] = words;
  const end = words.indexOf('--');
  if ((end === -1 ? words : words.slice(0, end)).some((word) => word === '--help' || word === '-h'))
    return null;
  // After a flag, any word may be the command.
  const leak = (first.startsWith('-') ? words : [first]).find((word) => Object.hasOwn(SENDS_TOKEN, word));
  if (leak !== undefined)
    throw new CliError(`Cannot run \`heroku ${leak}\`: it would send the cluster's token to Heroku`, {
      hint: SENDS_TOKEN[leak],
    });
  const name = Object.hasOwn(DATA_ALIASES, first) ? (DATA_ALIASES[first] ?? first) : first;
  if (!NEEDS_DATA_SERVICES.test(name)) return null;
  if (findCommand(name) !== null) return name;
  throw new CliError(`Cannot run \`heroku ${name}\`: it needs Heroku's data services`, {
    hint: adviceFor(name) ?? "See `kith help data` for Kith's own commands",
  });
}
