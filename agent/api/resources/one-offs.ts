import type { DynoId } from '../../../src/ids.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import { dynoResource } from '../../../src/api/dynos/dyno.ts';
import type { DynoResource } from '../../../src/api/dynos/dyno.ts';
import type { Grant } from '../../../src/api/people/grant.ts';
import type { OneOff, OneOffRequest } from '../../../src/interfaces/local-peer.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import { dynoEndpoints } from '../../../src/api/endpoints/dynos.ts';
import { created } from '../api.ts';
import { attachUrlOf } from '../attach-url.ts';
import type { ApiRequest } from '../api.ts';
import type { Reply } from '../reply.ts';
import { endsInput, envOf, splitOf, ttyOf } from '../terminal.ts';
import { route } from '../router.ts';
import { unmountedField } from '../../../src/api/dynos/type-mounts.ts';
import { DOUBT_MS, hasMissedProbe } from '../../../src/hosts/membership/missed-probe.ts';
import { currentSlug } from '../../../src/ledger/releases/current-release.ts';
import type { Borrower } from '../../../src/ledger/volumes/lent-volumes.ts';
import { oneOffVolumes } from '../../../src/dynos/placement/slot-volumes.ts';
import { PlatformError } from '../../../src/errors.ts';
import { placeShell } from '../database-shell.ts';
import { inView } from './in-view.ts';

export const oneOffRoutes = [route(dynoEndpoints.create, run)];

type Params = BodyOf<typeof dynoEndpoints.create>;

/** Runs a command in a one-off dyno. With `attach`, the response includes the URL to attach to. */
async function run(request: ApiRequest, params: Params): Promise<Reply<DynoResource>> {
  const { api, context } = request;
  const app = request.app();
  const grant = request.grant('operate');
  const asked = { ...oneOffRequest(app, params), dyno: request.freshId('dyno') as DynoId };
  const shell = params.database_shell ?? null;
  const wanted = shell === null ? asked : placeShell(request, { ...asked, isTool: true }, shell);
  await waitForVolumeHost(request, grant, borrowerOf(app, wanted));
  const oneOff = await api.localPeer.runOneOff(wanted, context);
  return created(present(request, grant, app, wanted, oneOff));
}

function borrowerOf(app: App, { type = 'run', isTool }: OneOffRequest): Borrower {
  return { app, type, slug: currentSlug(app), isTool };
}

async function waitForVolumeHost(request: ApiRequest, grant: Grant, dyno: Borrower): Promise<void> {
  const { localPeer } = request.api;
  const volumes = oneOffVolumes(request.view(), request.peers(), dyno);
  const hasVerdict = (): boolean => !volumes.some(({ peer }) => hasMissedProbe(localPeer.peers(), peer));
  if (hasVerdict()) return;
  await inView(request, DOUBT_MS, hasVerdict);
  mustStillWant(request, grant);
}

/** During a wait, the caller may have cancelled the command, or lost the right to run it. */
function mustStillWant(request: ApiRequest, grant: Grant): void {
  if (request.response.destroyed) throw new PlatformError('conflict', 'The command was cancelled');
  using watch = request.api.openStreams.watch(grant);
  watch.signal.throwIfAborted();
}

function oneOffRequest(app: App, params: Params): OneOffRequest {
  const env = envOf(params);
  return {
    app: app.id,
    command: params.command,
    env,
    size: params.size ?? null,
    attach: params.attach === true ? { tty: ttyOf(params, env), ...splitOf(params) } : null,
    ...(params.skip_entrypoint === true && { skipsEntrypoint: true }),
    ...(params.type == null ? {} : { type: params.type }),
    ...(params.time_to_live == null ? {} : { ttlMs: params.time_to_live * 1_000 }),
  };
}

function present(request: ApiRequest, grant: Grant, app: App, wanted: OneOffRequest, oneOff: OneOff) {
  const { api } = request;
  const hasTty = wanted.attach?.tty != null;
  const client = { hasTty, endsInput: endsInput(wanted.env) };
  const attachUrl =
    oneOff.attach === null ? null : attachUrlOf(request, grant, { stream: oneOff.attach, ...client });
  const dyno = {
    dyno: oneOff.dyno,
    name: oneOff.name,
    type: oneOff.name.slice(0, oneOff.name.lastIndexOf('.')),
    index: null,
    command: wanted.command,
    size: wanted.size,
    state: 'starting',
    release: oneOff.release,
    since: Date.now(),
    peer: oneOff.peer,
    crashes: 0,
    lastEnd: null,
  };
  return {
    ...dynoResource(api.localPeer.view(), app, dyno, attachUrl),
    ...unmountedField(request.view(), request.peers(), borrowerOf(app, wanted)),
  };
}
