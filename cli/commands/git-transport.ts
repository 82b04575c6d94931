import { NO_DEADLINE, run, type RunError } from '../../outside/run.ts';
import { formatPlace } from '../../src/place.ts';
import { connectionError } from '../lib/api/connection-error.ts';
import { type Endpoint, isOnLoopback, parseHost, placeOf } from '../lib/api/endpoint.ts';
import { entranceAt, savedEntrances } from '../lib/api/known-clusters.ts';
import { askHealth, PeerFinder } from '../lib/api/peer-finder.ts';
import { endpointOfRemote } from '../lib/api/remote-cluster.ts';
import { credentialSettings } from '../lib/deploys/push/git-setup.ts';
import { openGitWay } from '../lib/deploys/push/git-way.ts';
import { type KithRemote, kithRemotes } from '../lib/deploys/push/git.ts';
import { UsageError } from '../lib/line/cli-error.ts';
import type { Command } from '../lib/line/command.ts';
import { REMOTE_DEFAULT } from '../lib/line/context.ts';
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
  const remotes = await kithRemotes(world);
  const own = remotes.find((each) => each.name === remote && each.origin === origin);
  const found = await new PeerFinder(await firstChoice(own, origin, world), world).current();
  // The agent's hints name only the app, and that name would lead to the other remote.
  if (
    own !== undefined &&
    remote !== REMOTE_DEFAULT &&
    remotes.some((each) => each.app === own.app && each.origin !== origin && each.name !== 'heroku')
  )
    world.stderr.write(
      `Another remote also has an app "${own.app}". To run a kith command on this one, add --remote ${remote}\n`,
    );
  if (found.kind === 'unix' || (found.ca === undefined && found.base === origin)) {
    await using direct = await openGitWay({ base: origin }, world.env);
    return await runGit([...direct.settings, `remote-${protocol.slice(0, -1)}`, remote, url], {});
  }
  let failure: Error | undefined;
  await using way = await openGitWay(found, world.env, (error) => (failure = error));
  const settings = [...way.settings, ...credentialSettings({ endpoint: found }, way.origin)];
  const status = await runGit(
    [...settings, `remote-${way.origin.split(':')[0]}`, remote, `${way.origin}${pathname}`],
    {
      KITH_TOKEN: found.token ?? '',
    },
  );
  if (status !== 0 && failure !== undefined) throw connectionError(failure, found);
  return status;
}

/** The remote's own address, unless its cluster has moved on from there. */
async function firstChoice(remote: KithRemote | undefined, origin: string, world: World): Promise<Endpoint> {
  // The bare address also finds a pinned login.
  const isTls = origin.startsWith('https:') && !isOnLoopback(origin);
  const own = parseHost(isTls ? formatPlace(placeOf(origin)) : origin, world.env);
  const logins = savedEntrances(world.env);
  const atAddress = entranceAt(origin, logins);
  const id = remote?.noted?.origin === origin ? remote.noted.id : atAddress?.id;
  if (remote === undefined || id == null || own.kind === 'unix') return own;
  const others = logins.filter((each) => each.id === id && each !== atAddress);
  // With KITH_TOKEN, or at git's prompt, a push needs no login.
  if (atAddress === undefined && others.length === 0) return own;
  // The push belongs to the user of the login at that address.
  if (atAddress?.id === id && (others.length === 0 || (await askHealth(own)) === 'well')) return own;
  const chosen = await endpointOfRemote(remote, world);
  return chosen?.kind === 'http' ? chosen : own;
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
