import { PlatformError } from '../../../src/errors.ts';
import { dynoNotFound, dynoResource, findDynos, runningDynos } from '../../../src/api/dynos/dyno.ts';
import type { RunningDyno, DynoResource } from '../../../src/api/dynos/dyno.ts';
import { parseParams } from '../../../src/api/parse-params.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { copyQuery, dynoEndpoints } from '../../../src/api/endpoints/dynos.ts';
import type { DynoPlace } from '../../../src/interfaces/local-peer.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { created } from '../api.ts';
import type { ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { attachUrlOf } from '../attach-url.ts';
import { download } from '../download.ts';
import { route } from '../router.ts';
import { endsInput, envOf, splitOf, ttyOf } from '../terminal.ts';
import { knownSlots, stopsFirst } from '../../../src/dynos/placement/wanted.ts';
import { reportedSleep } from '../../../src/lib/reports/reported-sleep.ts';

/** Enough for a usual restart, and less than the 30 s after which some clients give up. */
export const RESTART_MS = 20_000;

export const insideRoutes = [route(dynoEndpoints.exec, exec), route(dynoEndpoints.copy, copy)];

/** Runs a command in a running dyno, for `heroku run:inside` and `kith ps:exec`. */
async function exec(
  request: ApiRequest,
  params: BodyOf<typeof dynoEndpoints.exec>,
): Promise<Reply<DynoResource>> {
  const { api, context } = request;
  const app = request.app();
  const grant = request.grant('operate');
  const env = envOf(params);
  const tty = ttyOf(params, env);
  const spec = { command: params.command, env, tty, ...splitOf(params) };
  const [dyno, stream] = await enter(request, (place) => api.localPeer.execIn(place, spec, context));
  const shown = { ...dyno, command: params.command };
  const session = { stream, hasTty: tty !== null, endsInput: endsInput(env) };
  return created(dynoResource(api.localPeer.view(), app, shown, attachUrlOf(request, grant, session)));
}

/** Streams a file or directory from a running dyno as a tar archive. A failure midway breaks the connection. */
async function copy(request: ApiRequest): Promise<null> {
  const { api, context } = request;
  if (!isExpected(request, request.app())) mustFindRunning(request, request.app());
  const { path } = parseParams(copyQuery, request.query());
  using watch = api.openStreams.watch(request.grant('operate'));
  const [, archive] = await enter(request, (place) => api.localPeer.copyFrom(place, path, context));
  const what = { what: 'copy out of a dyno', type: 'application/x-tar' };
  await download(request, archive, { ...what, ended: watch.signal });
  return null;
}

/** Begins work in a dyno. Kith restarts dynos by itself, so this waits for one that is between two processes. */
async function enter<T>(
  request: ApiRequest,
  begin: (place: DynoPlace) => Promise<T>,
): Promise<readonly [RunningDyno, T]> {
  const { localPeer, openStreams, closing } = request.api;
  const app = request.app();
  const grant = request.grant('operate');
  const beginIn = ({ dyno, name, peer }: RunningDyno): Promise<T> => begin({ app: app.id, dyno, name, peer });
  let first: RunningDyno | undefined;
  try {
    first = mustFindRunning(request, app);
    return [first, await beginIn(first)];
  } catch (error) {
    // Only this error proves that the command has not started.
    if (!(error instanceof PlatformError && error.code === 'not_found' && error.resource === 'dyno'))
      throw error;
    const isNews = ({ dyno, state }: RunningDyno): boolean =>
      (state === 'up' || state === 'crashed') && (dyno !== first?.dyno || state !== first?.state);
    const hasSettled = (): boolean => {
      const found = findDynos(runningDynos(app, localPeer.peers()), request.param('dyno'));
      return found.length === 0 ? !isExpected(request, app) : found.some(isNews);
    };
    const settled = localPeer.when(hasSettled, { withinMs: RESTART_MS, signal: closing });
    // A command that its user has cancelled must not start later.
    if (!(await settled.catch(() => false)) || request.response.destroyed) throw error;
  }
  // The caller may have lost the token or the permission meanwhile.
  using watch = openStreams.watch(grant);
  watch.signal.throwIfAborted();
  const next = mustFindRunning(request, request.appNamed(app.id, 'operate'));
  return [next, await beginIn(next)];
}

/** A dyno that must stop before its successor starts is not listed in between, for example after a volume's backup. */
export function isExpected(request: ApiRequest, { id }: App): boolean {
  const { localPeer } = request.api;
  const app = localPeer.view().apps.get(id);
  if (app === undefined || reportedSleep(app, localPeer.peers()) !== null) return false;
  return knownSlots(localPeer.view(), app).some(
    (slot) => stopsFirst(slot) && `${slot.type}.${slot.index}` === request.param('dyno'),
  );
}

/** Finds a dyno by id or name. If two share the name during a replacement, prefers the one that is up. */
export function mustFindRunning(request: ApiRequest, app: App): RunningDyno {
  const asked = request.param('dyno');
  const found = findDynos(runningDynos(app, request.peers()), asked);
  if (found.length === 0 && reportedSleep(app, request.peers()) !== null) {
    throw new PlatformError('conflict', `Cannot reach ${asked} of "${app.name}": the app is asleep`, {
      hint: 'Wake it with a request or with `kith ps:restart -a APP`, or use `kith run -a APP COMMAND`',
    });
  }
  const dyno = found.findLast(({ state }) => state === 'up') ?? found.at(-1);
  if (dyno === undefined) throw dynoNotFound(app, asked);
  if (dyno.state !== 'crashed') return dyno;
  throw new PlatformError('conflict', `Cannot access "${dyno.name}" of "${app.name}": it has crashed`, {
    hint: 'See `kith logs -a APP`, or start a one-off dyno with `kith run -a APP bash`',
  });
}
