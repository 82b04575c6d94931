/*
 * How a push is received:
 *
 * 1. agent/api/one-port.ts accepts TLS or HTTP. agent/api/dispatch.ts authenticates the token, finds the app and calls
 *    this server.
 * 2. agent/deploys/git/app-repos.ts updates the bare repository to the latest push on any peer. The ledger records that commit
 *    and the replicated bundles that hold its history (agent/deploys/git/bundles.ts).
 * 3. Git receives the pack into quarantine (agent/deploys/git/receive-push.ts). Its hook requests a verdict from the agent over
 *    a socket (agent/deploys/git/push-hook.ts).
 * 4. For `main` or `master`, agent/deploys/git/deploy-push.ts stores the history as a bundle and runs a build (continued in
 *    agent/deploys/builds/builder.ts). Other branches are accepted without a build.
 * 5. If the build succeeds, the hook accepts the push and git moves the ref. The release must
 *    also become live (agent/deploys/release-phase/watch-launch.ts). If it does so only later, step 2 moves the ref.
 */
import { addAbortListener } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { pipeline } from 'node:stream/promises';
import { PlatformError } from '../../../src/errors.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { GitAsker, GitServer } from '../../../src/interfaces/builds.ts';
import type { Repositories } from '../../../src/interfaces/repositories.ts';
import { AppRepos, type AppReposOptions } from './app-repos.ts';
import { exchange, parseService, protocolEnv, start, type Service } from './git-http.ts';
import { RemoteRepositories } from './remote-repositories.ts';
import { spawnGit } from './git-process.ts';
import { receivePush, type PushParts } from './receive-push.ts';
import { missingProgram } from '../../lib/processes/missing-program.ts';

export type GitServerOptions = AppReposOptions & Omit<PushParts, 'repos'>;

/** Opens the git server of this peer: real git behind smart HTTP, one bare repository per app. */
export async function openGit(
  options: GitServerOptions,
): Promise<GitServer & { readonly repositories: Repositories; collect(now: number): Promise<void> }> {
  const parts = { ...options, repos: await AppRepos.open(options) };
  return {
    repositories: await RemoteRepositories.open(parts, options.dir),
    handle: (request, response, asker) => handle(parts, request, response, asker),
    collect: (now) => parts.repos.collect(parts.localPeer.view().apps.values(), now),
  };
}

async function handle(
  parts: PushParts,
  request: IncomingMessage,
  response: ServerResponse,
  asker: GitAsker,
): Promise<void> {
  const { app, ended } = asker;
  response.on('error', (err) => parts.log.debug({ app: app.id, err }, 'git client disconnected'));
  try {
    ended.throwIfAborted();
    const url = new URL(request.url ?? '/', 'http://peer');
    const path = url.pathname.replace(/^.*?\.git(?=\/)/, '');
    if (request.method === 'GET' && path === '/info/refs') {
      const service = parseService(url.searchParams.get('service'));
      return await advertise(parts, service, request, response, asker);
    }
    if (request.method === 'POST' && path === '/git-upload-pack')
      return await serveFetch(parts, request, response, asker);
    if (request.method === 'POST' && path === '/git-receive-pack')
      return await receivePush(parts, request, response, asker);
    throw new PlatformError('not_found', `Unknown git request "${request.method ?? ''} ${path}"`);
  } catch (error) {
    fail(parts, response, error, app);
  }
}

/** Advertises the refs as of the latest push on any peer. Skips the refresh while a local push is in progress. */
async function advertise(
  { repos }: PushParts,
  service: Service,
  request: IncomingMessage,
  response: ServerResponse,
  { app, ended }: GitAsker,
): Promise<void> {
  const repo = await repos.ensure(app);
  await repos.refreshIfIdle(app).catch((error: unknown) => {
    // A push may bring the missing history. Its hook decides.
    if (service !== 'receive-pack') throw error;
  });
  const git = spawnGit(repo, [service, '--stateless-rpc', '--advertise-refs', repo], {
    env: { ...repos.env, ...protocolEnv(request) },
    stdio: ['ignore', 'pipe', 'ignore'],
  });
  start(response, `application/x-git-${service}-advertisement`);
  const title = `# service=git-${service}\n`;
  response.write(`${(title.length + 4).toString(16).padStart(4, '0')}${title}0000`);
  if (git.stdout !== null) await pipeline(git.stdout, response, { signal: ended });
}

/** Serves a fetch. The preceding request for refs has already refreshed the repository. */
async function serveFetch(
  { repos }: PushParts,
  request: IncomingMessage,
  response: ServerResponse,
  { app, ended }: GitAsker,
): Promise<void> {
  const repo = await repos.ensure(app);
  const git = spawnGit(repo, ['upload-pack', '--stateless-rpc', repo], {
    env: { ...repos.env, ...protocolEnv(request) },
    stdio: ['pipe', 'pipe', 'ignore'],
  });
  git.once('exit', (status) => {
    if (status !== 0 && status !== null) repos.doubt(app);
  });
  response.on('close', () => git.kill('SIGTERM'));
  addAbortListener(ended, () => response.destroy());
  start(response, 'application/x-git-upload-pack-result');
  await exchange(request, response, git.stdin, git.stdout);
}

function fail({ log }: PushParts, response: ServerResponse, error: unknown, app: App): void {
  const known = error instanceof PlatformError ? error : missingProgram(error);
  if (known === null || known.status >= 500) log.warn({ app: app.id, err: error }, 'git request failed');
  if (response.headersSent) {
    response.destroy();
    return;
  }
  const text = known === null ? 'Internal error on this peer; see its log for details.' : known.message;
  response
    .writeHead(known?.status ?? 500, { 'content-type': 'text/plain; charset=utf-8' })
    .end(`${text}\n${known?.hint === undefined ? '' : `${known.hint}\n`}`);
}
