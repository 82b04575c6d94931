import { readFileSync } from 'node:fs';
import { Client } from '../../api/client.ts';
import { poll } from '../../api/poll.ts';
import { UnreachableError } from '../../line/cli-error.ts';
import type { World } from '../../line/world.ts';
import { peerPath } from '../peers.ts';
import { DATA_DIR, LAUNCHER } from './paths.ts';
import { runProgram } from './program.ts';

/** The person who ran this command through sudo or doas. */
export type SudoUser = { readonly name: string; readonly home: string };

const TOKEN_MS_MAX = 30_000;

export async function sudoUser(env: World['env']): Promise<SudoUser | null> {
  const name = env['SUDO_USER'] ?? env['DOAS_USER'] ?? 'root';
  if (name === 'root') return null;
  const home = (await runProgram('getent', ['passwd', '--', name]).catch(() => '')).split(':')[5];
  return home === undefined ? null : { name, home };
}

/** Logs the user in with the host's token. Unlike membership in a group, a login works in shells that are already open. */
export async function logIn({ name, home }: SudoUser, api: Client, world: World): Promise<void> {
  const token = (): string => readFileSync(`${DATA_DIR}/token`, 'utf8').trim();
  // An agent that has just joined registers its token shortly after it opens the API. After a removal, it is a new one.
  const base = await poll(() => acceptingBase(api, token(), world), {
    everyMs: 250,
    withinMs: TOKEN_MS_MAX,
    lateMessage: `The agent does not accept the token in ${DATA_DIR}/token`,
  });
  const env = ['env', '-i', `HOME=${home}`, 'PATH=/usr/bin:/bin'];
  await runProgram('runuser', ['-u', name, '--', ...env, LAUNCHER, 'login', base], { input: token() });
}

/** Prefers loopback, which survives a change of the host's address. The agent may listen on one address only. */
async function acceptingBase(api: Client, token: string, world: World): Promise<string | null> {
  const address = (await api.get(peerPath('~'))).addresses.api;
  if (address === null) return null;
  for (const base of [`http://127.0.0.1:${address.split(':').at(-1)}`, `http://${address}`]) {
    const answer = await new Client({ kind: 'http', base, token }, world)
      .get('/account')
      .catch((error: unknown) => error);
    if (!(answer instanceof UnreachableError)) return answer instanceof Error ? null : base;
  }
  return null;
}
