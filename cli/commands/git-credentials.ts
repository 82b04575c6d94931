import { type Command } from '../lib/line/command.ts';
import { GLOBAL_FLAGS } from '../lib/line/specs.ts';
import { isOnLoopback } from '../lib/api/endpoint.ts';
import { readLogins, readAgentToken } from '../lib/api/logins.ts';
import { parseArgs } from '../lib/line/parse-args.ts';
import { readAll } from '../lib/line/prompt.ts';
import type { World } from '../lib/line/world.ts';

const spec: Command = {
  args: { operation: { is: 'optional' } },
  flags: { data: GLOBAL_FLAGS.data },
};

const gitCredentials: Command = {
  details: 'Git calls this command as a credential helper. See `kith git:remote`.',
  runRaw: answerGit,
};
export default gitCredentials;

/**
 * Git credential helper. `get` prints the user and token for the host that git names on stdin. `store` and `erase` do
 * nothing.
 * https://git-scm.com/docs/gitcredentials#_custom_helpers
 */
async function answerGit(words: readonly string[], world: World): Promise<number> {
  const { flags, args } = parseArgs('git:credentials', spec, words);
  if (args['operation'] !== 'get') return 0;
  const asked = new Map(
    (await readAll(world)).split('\n').flatMap((row) => {
      const equals = row.indexOf('=');
      return equals < 1 ? [] : [[row.slice(0, equals), row.slice(equals + 1)] as const];
    }),
  );
  const base = `${asked.get('protocol')}://${asked.get('host')}`;
  const data = typeof flags['data'] === 'string' ? flags['data'] : null;
  const token = findToken(base, data, world);
  // If we print nothing, git prompts the user.
  if (token !== null) world.stdout.write(`username=kith\npassword=${token}\n`);
  return 0;
}

/**
 * Uses the local agent's token only if `git:remote` configured its data directory. Otherwise uses the saved login for
 * exactly this host, then KITH_TOKEN. This keeps a stored token from reaching the wrong host.
 */
function findToken(base: string, data: string | null, { env, stdout, stderr }: World): string | null {
  if (data !== null) return readAgentToken(data);
  const login = readLogins(env).hosts[base];
  if (login?.isTlsOnly === true) {
    stderr.write(
      'This remote may lead to a stolen host, so it gets no token. Run `kith git:remote` in this repository\n',
    );
    return null;
  }
  if (login?.pin !== undefined && base.startsWith('http:') && !isOnLoopback(base)) {
    stderr.write(
      'Your login uses TLS, but this remote would send the token unencrypted. Run `kith git:remote` in this repository. Add `--remote NAME` if the remote is not named kith\n',
    );
    // Otherwise git would ask the user for the token, and send it.
    stdout.write('quit=1\n');
    return null;
  }
  return login?.token ?? (env['KITH_TOKEN'] || null);
}
