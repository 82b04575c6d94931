import { NO_DEADLINE, run, type RunError } from '../../outside/run.ts';
import { connectionError } from '../lib/api/connection-error.ts';
import { parseHost } from '../lib/api/endpoint.ts';
import { PeerFinder } from '../lib/api/peer-finder.ts';
import { credentialSettings } from '../lib/deploys/push/git-setup.ts';
import { openGitWay } from '../lib/deploys/push/git-way.ts';
import { UsageError } from '../lib/line/cli-error.ts';
import type { Command } from '../lib/line/command.ts';
import type { World } from '../lib/line/world.ts';

const gitTransport: Command = {
  details: 'Git calls this command as `git-remote-kith` for remotes added by `kith git:remote`.',
  runRaw: transport,
};
export default gitTransport;

/**
 * Git remote helper that runs git's own HTTP helper against a reachable peer.
 * https://git-scm.com/docs/gitremote-helpers
 */
async function transport(words: readonly string[], world: World): Promise<number> {
  const [remote = '', url = ''] = words;
  if (!URL.canParse(url))
    throw new UsageError('git:transport is meant to be called by git', 'See `kith git:remote`');
  const { origin, protocol, pathname } = new URL(url);
  const found = await new PeerFinder(parseHost(origin, world.env), world).current();
  if (found.kind === 'unix' || found.ca === undefined)
    return runGit([`remote-${protocol.slice(0, -1)}`, remote, url], {});
  let failure: Error | undefined;
  await using way = await openGitWay(found, (error) => (failure = error));
  const settings = [...way.settings, ...credentialSettings({ endpoint: found }, way.origin)];
  const status = await runGit([...settings, 'remote-http', remote, `${way.origin}${pathname}`], {
    KITH_TOKEN: found.token ?? '',
  });
  if (status !== 0 && failure !== undefined) throw connectionError(failure, found);
  return status;
}

/** Git talks to its helper over the standard streams, so the child inherits them. */
async function runGit(args: readonly string[], env: Readonly<Record<string, string>>): Promise<number> {
  return await run('git', args, { ...NO_DEADLINE, stdio: 'inherit', env: { ...process.env, ...env } }).then(
    () => 0,
    (error: RunError) => {
      if (error.tag !== 'failed') throw error;
      return error.status ?? 1;
    },
  );
}
