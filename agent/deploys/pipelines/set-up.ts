/*
 * An app setup starts in `agent/api/resources/app-setups.ts`, which stores the archive on three peers and writes
 * `app.create` and `setup.create` together. The peer with the duty runs the steps in this file and finishes with
 * `setup.settle`. A failure is written together with `app.destroy`, so no half-configured app remains
 * (`src/ledger/pipelines/decide-setup.ts`). A review app is a setup whose app also joins a pipeline.
 */

import { createReadStream } from 'node:fs';
import type { Logger } from 'pino';
import type { ClientAs } from '../../../src/interfaces/client-as.ts';
import { ERROR_CHARS_MAX, ERRORS_MAX } from '../../../src/ledger/pipelines/setup-bodies.ts';
import { postdeployByHand } from '../../../src/deploys/builds/postdeploy.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { AppId, BlobId, PeerId, ReleaseId } from '../../../src/ids.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { Duty } from '../../../src/ledger/duty.ts';
import { appOfDuty } from '../../../src/ledger/pipelines/pipeline-duties.ts';
import { setupRequest } from '../../../src/ledger/pipelines/pipeline-types.ts';
import type { Setup, SetupEnd } from '../../../src/ledger/pipelines/setup-types.ts';
import type { Blobs } from '../../../src/interfaces/blobs.ts';
import type { Builds } from '../../../src/interfaces/builds.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { Releases } from '../../../src/interfaces/releases.ts';
import { configure, manifestOf, setStack } from './configure.ts';
import { provisionAll } from './provision.ts';
import type { ProvisionParts } from '../../lib/provision-addon.ts';
import { SetupFailure } from './setup-failure.ts';

export type SetUpParts = ProvisionParts & {
  readonly localPeer: Pick<LocalPeer, 'when' | 'view' | 'peers' | 'command' | 'seal' | 'open'>;
  readonly blobs: Pick<Blobs, 'fetch' | 'path'>;
  readonly builds: Pick<Builds, 'run'>;
  readonly releases: Pick<Releases, 'finish'>;
  readonly holders: (blob: BlobId) => readonly PeerId[];
  readonly clientAs: ClientAs;
  readonly log: Logger;
};

/** Deadline for a setup, so that a build that crashes its peer does not move around the cluster forever. */
const WITHIN_MS = 2 * 3_600_000;
const RECORD_MS = 20_000;
/** The ledger keeps only the tail of the postdeploy output. */
const OUTPUT_CHARS_MAX = 20_000;

/**
 * Sets up an app from its archive and app.json. Each step skips work that is already done, so another peer can take
 * over. Only an interrupted build or postdeploy command starts again.
 */
export async function setUp(parts: SetUpParts, duty: Duty, signal: AbortSignal): Promise<void> {
  const app = find(parts, appOfDuty(duty));
  if (app === null) return;
  const { setup } = app;
  const warnings: string[] = [];
  const settle = async (settled: SetupEnd): Promise<void> => {
    // The duty has moved to another peer, which may still succeed.
    if (signal.aborted) return;
    await parts.localPeer.command(
      {
        type: 'setup.settle',
        app: app.id,
        settled: { setup: setup.setup, ...settled, ...(warnings.length > 0 && { warnings }) },
      },
      { user: setup.user, request: null },
    );
  };
  try {
    const warn = (text: string): void => {
      if (warnings.length < ERRORS_MAX) warnings.push(text.slice(0, ERROR_CHARS_MAX).toWellFormed());
    };
    const postdeploy = await carryOut(parts, app, warn, signal);
    await settle({ status: 'succeeded', reason: null, manifestErrors: [], postdeploy });
  } catch (error) {
    const failure = asFailure(error);
    if (failure === null) throw error;
    parts.log.info({ app: app.id, setup: setup.setup, reason: failure.message }, 'app setup failed');
    const { message: reason, manifestErrors, postdeploy } = failure;
    await settle({ status: 'failed', reason, manifestErrors, postdeploy });
  }
}

type SetUpApp = App & { readonly setup: Setup };

async function carryOut(
  parts: SetUpParts,
  { id, setup }: SetUpApp,
  warn: (text: string) => void,
  signal: AbortSignal,
): Promise<SetupEnd['postdeploy']> {
  if (Date.now() - setup.createdAt > WITHIN_MS)
    throw new SetupFailure('The setup did not finish within two hours');
  await parts.blobs.fetch(setup.source, parts.holders(setup.source), signal);
  const appJson = await manifestOf(parts, mustFind(parts, id), signal);
  const kith =
    appJson?.kith === undefined
      ? null
      : await (await import('./kith-steps.ts')).kithSteps(parts, mustFind(parts, id), appJson, warn, signal);
  if (appJson !== null) {
    await setStack(parts, mustFind(parts, id), appJson);
    await configure(parts, mustFind(parts, id), appJson);
    await kith?.apply('before');
    await provisionAll(parts, mustFind(parts, id), appJson.addons, warn, signal);
  }
  if (kith?.hasImage === true) {
    await kith.apply('image');
    await kith.apply('after');
    const script = appJson?.setup.postdeploy;
    if (script)
      warn(
        `An image runs no postdeploy script. Run it with: ${postdeployByHand(mustFind(parts, id), script)}`,
      );
    return null;
  }
  const release = deployedBy(mustFind(parts, id)) ?? (await build(parts, mustFind(parts, id), signal));
  const postdeploy = await finish(parts, mustFind(parts, id), release, signal);
  await kith?.apply('after');
  return postdeploy;
}

/** The release that an earlier attempt at this setup created, if any. */
function deployedBy(app: SetUpApp): ReleaseId | null {
  const request = setupRequest(app.setup.setup);
  return [...app.releases.values()].find((release) => release.request === request)?.id ?? null;
}

async function build(parts: SetUpParts, app: SetUpApp, signal: AbortSignal): Promise<ReleaseId> {
  const { setup } = app;
  const outcome = await parts.builds.run(
    {
      app: app.id,
      build: setup.build,
      user: setup.user,
      request: setupRequest(setup.setup),
      source: createReadStream(parts.blobs.path(setup.source)),
      version: setup.version,
      bundle: null,
      ...(setup.review === null ? {} : { environment: 'review' }),
    },
    () => {},
  );
  signal.throwIfAborted();
  if (outcome.status === 'succeeded') return outcome.release;
  // The build's output is recorded shortly after it ends. Wait for that, because failing destroys the app.
  await parts.localPeer.when(() => mustFind(parts, app.id).builds.has(setup.build), {
    withinMs: RECORD_MS,
    signal,
  });
  throw new SetupFailure(`The build failed: ${outcome.reason}`);
}

async function finish(
  parts: SetUpParts,
  app: SetUpApp,
  release: ReleaseId,
  signal: AbortSignal,
): Promise<SetupEnd['postdeploy']> {
  let written = '';
  const print = (line: string): void => {
    written = `${written}${line}\n`.slice(-OUTPUT_CHARS_MAX - 1);
  };
  const { isReleased, postdeploy } = await parts.releases.finish(
    app.id,
    release,
    app.setup.user,
    print,
    signal,
  );
  signal.throwIfAborted();
  const output = written.slice(0, -1);
  if (!isReleased) {
    const hasFailed = mustFind(parts, app.id).releases.get(release)?.status === 'failed';
    const reason = hasFailed ? 'The release command failed' : 'The postdeploy command could not be run';
    throw new SetupFailure(reason, [], { exitCode: null, output });
  }
  if (postdeploy === null) return null;
  const ended = { exitCode: postdeploy.status, output };
  if (postdeploy.status !== 0) {
    const how = postdeploy.status === null ? 'was interrupted' : `exited with status ${postdeploy.status}`;
    throw new SetupFailure(`The postdeploy command ${how}`, [], ended);
  }
  return ended;
}

function find({ localPeer }: SetUpParts, id: AppId): SetUpApp | null {
  const app = localPeer.view().apps.get(id);
  if (app === undefined || app.destroyed || app.setup === null || app.setup.settled !== null) return null;
  return { ...app, setup: app.setup };
}

function mustFind(parts: SetUpParts, id: AppId): SetUpApp {
  const found = find(parts, id);
  if (found !== null) return found;
  throw new PlatformError('gone', 'The app was destroyed during setup', { resource: 'app' });
}

/** Converts a permanent error to a `SetupFailure`. Returns null if a retry, here or elsewhere, could succeed. */
function asFailure(error: unknown): SetupFailure | null {
  if (error instanceof SetupFailure) return error;
  if (!(error instanceof PlatformError)) return null;
  const isLasting = ['invalid_params', 'bad_request', 'build_failed', 'too_large', 'not_found', 'forbidden'];
  return isLasting.includes(error.code) ? new SetupFailure(error.message) : null;
}
