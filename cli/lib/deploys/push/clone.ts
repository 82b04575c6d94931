import { NO_DEADLINE, run, type RunError } from '../../../../outside/run.ts';
import { CliError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';
import { credentialSettings, gitUrl } from './git-setup.ts';
import { openGitWay } from './git-way.ts';

/** Clones an app's repository from the peer at `base`. The caller must set the remote's URL, or remove it. */
export async function clone(context: Context, base: string, app: string, folder: string): Promise<void> {
  const { world, remote, endpoint } = context;
  await using way = await openGitWay(endpoint.kind === 'http' ? endpoint : { base }, world.env);
  const settings = [...way.settings, ...credentialSettings(context, way.origin)];
  const token = endpoint.kind === 'http' && endpoint.token !== null ? { KITH_TOKEN: endpoint.token } : {};
  const progress = world.stderr.isTTY === true ? '--progress' : '--quiet';
  const args = [...settings, 'clone', progress, `--origin=${remote}`, '--', gitUrl(way.origin, app), folder];
  await run('git', args, {
    ...NO_DEADLINE,
    cwd: world.cwd,
    env: { ...world.env, ...token, GIT_TERMINAL_PROMPT: '0' },
    onStderr: (text) => world.stderr.write(text),
  }).catch(({ tag }: RunError) => {
    if (tag === 'failed')
      throw new CliError(`git could not clone "${app}"`, { hint: 'See its message above' });
    throw new CliError('Cannot start git', { hint: 'Install it first (Debian: apt install git)' });
  });
}
