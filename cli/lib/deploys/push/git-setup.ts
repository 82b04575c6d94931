import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { isOnLoopback, tlsBase } from '../../api/endpoint.ts';
import { entranceAt, savedEntrances } from '../../api/known-clusters.ts';
import { askHealth } from '../../api/peer-finder.ts';
import { isClient } from '../../is-client.ts';
import { CliError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';
import {
  git,
  isGitRepository,
  kithRemotes,
  listRemotes,
  noteCluster,
  setRemote,
  type Remote,
} from './git.ts';
import { ownCommand } from './own-command.ts';
import { shellQuote } from '../../../../src/lib/text/shell-quote.ts';

/**
 * The origin that git pushes to: the API in use, or the TCP address of the agent behind the Unix socket.
 * Prefers loopback for a local agent, because the host's address can change.
 */
export async function gitBase(context: Context): Promise<string> {
  if (context.endpoint.kind === 'http') {
    const { base, ca } = context.endpoint;
    // The remote must stay on TLS without this login, and without the remote helper.
    return ca === undefined || isOnLoopback(base) ? base : tlsBase(base);
  }
  const peers = await context.api.get('/kith/peers');
  const address = peers.find((peer) => peer.self)?.addresses.api ?? null;
  if (address === null) {
    throw new CliError('The agent did not report its API address', {
      hint: 'Specify it with --host HOST:PORT',
    });
  }
  const near = `127.0.0.1:${address.slice(address.lastIndexOf(':') + 1)}`;
  return `http://${(await isOfCluster(near, context)) ? near : address}`;
}

/** Another program could be listening on that port, so require a certificate from the cluster's CA. */
async function isOfCluster(host: string, { api }: Context): Promise<boolean> {
  const { ca_cert: ca } = await api.get('/kith/cluster');
  if (ca === null) return false;
  return (await askHealth({ kind: 'http', base: `https://${host}`, token: null, ca })) !== 'silent';
}

export function gitUrl(base: string, app: string): string {
  return `${base}/${app}.git`;
}

/**
 * The app's git remotes: those that point to the current peer, plus Kith's own remote if it points to another
 * peer of the cluster. Other remotes are excluded because they could be same-named repositories on another service.
 */
export async function appRemotes(context: Context, app: string): Promise<readonly Remote[]> {
  if (context.site !== null) return [];
  const here = gitUrl(await gitBase(context), app);
  // One port speaks both protocols.
  const isHere = (url: string): boolean =>
    url.replace(/^https:/, 'http:') === here.replace(/^https:/, 'http:');
  const isToPeer = (url: string): boolean => url.startsWith('http') && url.endsWith(gitUrl('', app));
  const remotes = await listRemotes(context.world);
  const own = remotes.find(({ name, url }) => name === context.remote && !isHere(url) && isToPeer(url));
  const isOwnHere = own !== undefined && !(await isOfOtherCluster(context));
  return remotes.filter((each) => isHere(each.url) || (each === own && isOwnHere));
}

/** With `--host`, a command can change another cluster's app that has the name of the remote's. */
async function isOfOtherCluster(context: Context): Promise<boolean> {
  const { world } = context;
  const remote = (await kithRemotes(world)).find(({ name }) => name === context.remote);
  if (remote === undefined) return false;
  const { origin, noted } = remote;
  const id = noted?.origin === origin ? noted.id : entranceAt(origin, savedEntrances(world.env))?.id;
  return id != null && id !== ((await clusterId(context)) ?? id);
}

/** Null if the token may not read the cluster. */
async function clusterId({ api }: Pick<Context, 'api'>): Promise<string | null> {
  return (await api.get('/kith/cluster').catch(() => null))?.id ?? null;
}

/**
 * Adds the remote to the current repository and configures `kith git:credentials` as its credential helper, so that no
 * URL or repository file contains a token.
 * @returns false outside a git repository
 */
export async function setUpGit(
  context: Pick<Context, 'world' | 'remote' | 'endpoint' | 'api'>,
  base: string,
  app: string,
): Promise<boolean> {
  const { world } = context;
  if (!(await isGitRepository(world))) return false;
  await setRemote(world, context.remote, gitUrl(base, app));
  const id =
    context.endpoint.kind === 'http'
      ? entranceAt(base, savedEntrances(world.env))?.id
      : await clusterId(context);
  await noteCluster(world, context.remote, id == null ? null : { id, origin: new URL(base).origin });
  const key = `credential.${base}.helper`;
  // The empty entry stops the user's other credential helpers from storing the token.
  await git(world, 'config', '--local', '--unset-all', key);
  await git(world, 'config', '--local', '--add', key, '');
  await git(world, 'config', '--local', '--add', key, credentialHelper(context));
  await findOthers(context);
  return true;
}

/** The git remote helper that fails over to another peer when the remote's peer does not respond. */
const TRANSPORT = 'git-remote-kith';

/** Since version 2.29, git also finds a remote helper among its aliases. */
const OLD_GIT = /^git version (1\.|2\.(1?\d|2[0-8])\.)/;

/** Enables the remote helper where git can find it. Otherwise git itself must trust the peer, and cannot fail over. */
async function findOthers({
  world,
  remote,
  endpoint,
}: Pick<Context, 'world' | 'remote' | 'endpoint'>): Promise<void> {
  const folders = (world.env['PATH'] ?? '').split(delimiter).filter((folder) => folder !== '');
  // Git for Windows ignores PATHEXT. It runs the script without an extension that npm and pnpm put beside the `.cmd`.
  const isOnPath = folders.some((folder) => existsSync(join(folder, TRANSPORT)));
  // Only the helper knows the CA of a pinned login.
  const isPinned = endpoint.kind === 'http' && endpoint.ca !== undefined;
  // The client may be on the PATH of some shells only, as with nvm.
  const needsAlias = isClient() || (!isOnPath && isPinned);
  const isAlias = needsAlias && !OLD_GIT.test((await git(world, 'version')) ?? '');
  if (isAlias) await git(world, 'config', '--local', 'alias.remote-kith', `!${ownCommand()} git:transport`);
  const key = `remote.${remote}.vcs`;
  if (isOnPath || isAlias) await git(world, 'config', '--local', key, 'kith');
  else await git(world, 'config', '--local', '--unset-all', key);
}

/** Options for one git command, which then gets its token for `origin` from Kith. */
export function credentialSettings(context: Pick<Context, 'endpoint'>, origin: string): readonly string[] {
  // The empty entry stops the user's other credential helpers from storing the token.
  return ['', credentialHelper(context)].flatMap((helper) => ['-c', `credential.${origin}.helper=${helper}`]);
}

/** The command that git runs to get a token. */
function credentialHelper({ endpoint }: Pick<Context, 'endpoint'>): string {
  const data =
    endpoint.kind === 'unix' && endpoint.dataDir !== null ? ` --data ${shellQuote(endpoint.dataDir)}` : '';
  return `!${ownCommand()} git:credentials${data}`;
}
