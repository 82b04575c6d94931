import { randomBytes } from 'node:crypto';
import { addAbortListener } from 'node:events';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { Duplex } from 'node:stream';
import type { Logger } from 'pino';
import { PlatformError } from '../../../src/errors.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { GitAsker } from '../../../src/interfaces/builds.ts';
import { isShallow } from './app-repo.ts';
import type { AppRepos } from './app-repos.ts';
import { containsLatest, deployPush, describeError, type DeployParts } from './deploy-push.ts';
import { hangUp, refuseUpload } from './end-push.ts';
import { exchange, protocolEnv, start } from './git-http.ts';
import { exitStatus, spawnGit } from './git-process.ts';
import { readPush, watchForAtomic } from './push-hook.ts';
import { PUSH_BYTES_MAX, whenTooLarge } from './push-limits.ts';
import { nameApp } from '../../../src/lib/text/name-app.ts';
import { deployedPush } from '../../../src/ledger/releases/latest-push.ts';

export type PushParts = DeployParts & {
  readonly repos: AppRepos;
  /** Call it before a deploy. Its result then says which sites the deploy changes. */
  readonly watchSites?: (app: App['id']) => () => readonly string[];
  readonly log: Logger;
};

/** The hook's socket, the one-time secret that marks the verdict line, and a signal for the end of the client's connection. */
type Hook = {
  readonly socket: Duplex;
  readonly verdict: string;
  readonly left: AbortSignal;
  readonly isAtomic: () => boolean;
};

/**
 * Receives a pack into git's quarantine and responds to the hook. Once the build has started, the release and the ref
 * update go ahead even if the client disconnects or loses access.
 */
export async function receivePush(
  parts: PushParts,
  request: IncomingMessage,
  response: ServerResponse,
  asker: GitAsker,
): Promise<void> {
  const { repos, log } = parts;
  const { app, user, ended } = asker;
  const repo = await repos.ensure(app);
  const verdict = randomBytes(16).toString('hex');
  const git = spawnGit(repo, [...settings(repos.hooks), 'receive-pack', '--stateless-rpc', repo], {
    env: { ...repos.env, ...protocolEnv(request), KITH_VERDICT: verdict },
    stdio: ['pipe', 'pipe', 'ignore', 'pipe'],
  });
  const exit = exitStatus(git);
  const socket = git.stdio[3];
  if (!(socket instanceof Duplex)) throw new PlatformError('internal', 'Git has no channel to the agent');
  socket.on('error', (err) => log.debug({ app: app.id, err }, 'push hook disconnected'));
  start(response, 'application/x-git-receive-pack-result');
  const upload = { request, response, git };
  // Access may already have ended while the repository was checked.
  for (const refused of [ended, whenTooLarge(request)])
    addAbortListener(refused, () => refuseUpload(upload, refused));
  const left = new AbortController();
  response.once('close', () => left.abort());
  const { see, isAtomic } = watchForAtomic();
  const answered = answerHook(parts, { socket, verdict, left: left.signal, isAtomic }, repo, asker, () =>
    hangUp(upload),
  );
  const settle = async (): Promise<void> => {
    if ((await answered) !== null) await restoreWhole(parts, repo, app);
  };
  try {
    await exchange(request, response, git.stdin, git.stdout, settle, see);
    const status = await exit;
    log.info({ app: app.id, user, status }, 'push ended');
  } finally {
    // Unlock only now that git has moved the refs, so that the next push sees them.
    socket.destroy();
    (await answered)?.dispose();
  }
}

/** After a shallow push, resets the branch to the last push with full history. */
async function restoreWhole({ repos, localPeer, log }: PushParts, repo: string, app: App): Promise<void> {
  try {
    if (await isShallow(repo)) await repos.refresh(localPeer.view().apps.get(app.id) ?? app);
  } catch (err) {
    log.warn({ app: app.id, err }, 'history not restored after a shallow push');
  }
}

function settings(hooks: string): readonly string[] {
  const config = {
    'core.hooksPath': hooks,
    'receive.autogc': 'false',
    'receive.maxInputSize': String(PUSH_BYTES_MAX),
    // Git syncs packs to disk but not loose objects, which a power cut could leave empty.
    'receive.unpackLimit': '1',
    'receive.denyDeleteCurrent': 'refuse',
    // CI systems push from clones without history.
    'receive.shallowUpdate': 'true',
  };
  return Object.entries(config).flatMap(([key, value]) => ['-c', `${key}=${value}`]);
}

/**
 * Deploys the push, sends the verdict, and returns the app's lock for the caller to release.
 * @param leave called after notifying a user who lost access during the build
 */
async function answerHook(
  parts: PushParts,
  { socket, verdict, left, isAtomic }: Hook,
  repo: string,
  { app, user, ended }: GitAsker,
  leave: () => void,
): Promise<DisposableStack | null> {
  const { repos, localPeer, watchSites, log } = parts;
  const push = await readPush(socket, isAtomic);
  if (push === null) {
    // Git may have rejected the pack because an object that it builds on is damaged.
    repos.doubt(app);
    return null;
  }
  const gone = new AbortController();
  socket.once('close', () => gone.abort());
  const tell = (line: string): void => {
    if (!socket.destroyed) socket.write(`${nameApp(line, app.name)}\n`);
  };
  const say = (line: string): void => {
    if (!gone.signal.aborted) tell(line);
  };
  const held = new DisposableStack();
  let isAccepted = false;
  try {
    if (repos.locks.isHeld(app.id)) say('Waiting for another push to this app to finish...');
    held.use(await repos.locks.acquire(app.id));
    const now = localPeer.view().apps.get(app.id) ?? app;
    await repos.refresh(now).catch(async (error: unknown) => {
      if (!(await containsLatest(repo, deployedPush(now), push))) throw error;
    });
    ended.throwIfAborted();
    const end = (): void => {
      say(` !     ${describeError(ended.reason)}. The deploy has already started and will continue.`);
      gone.abort();
      leave();
    };
    ended.addEventListener('abort', end, { once: true });
    const siteChanges = watchSites?.(app.id);
    const isInTheWay = (): boolean => repos.locks.isAwaited(app.id);
    isAccepted = await deployPush(
      { ...parts, repo, app: now, user, gone: gone.signal, left, isInTheWay },
      push,
      say,
    );
    if (isAccepted) for (const line of siteChanges?.() ?? []) say(line);
  } catch (err) {
    log.warn({ app: app.id, err }, 'push failed');
    say(` !     Push rejected, ${describeError(err)}`);
  }
  if (!isAccepted) repos.doubt(app);
  tell(`${verdict} ${isAccepted ? 'accept' : 'reject'}`);
  return held;
}
