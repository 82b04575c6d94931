import { existsSync } from 'node:fs';
import type Docker from 'dockerode';
import { PlatformError } from '../../../src/errors.ts';
import { within as withinLimit } from '../waiting/within.ts';

/** The Docker client. Its library is loaded on demand, so peers without Docker never load it. */
export type Engine = Docker;

/**
 * The preferred API version. Older Engines (20.10 and later) use their newest instead. The version is pinned because an
 * Engine defaults to its newest API, which may lack fields that Kith reads. Engine 29 requires at least 1.44.
 */
const API_MINOR = 44;

const DEFAULT_SOCKET = '/var/run/docker.sock';
// Allows for a busy Engine, for example just after boot. If none is running, the connection fails immediately.
const ANSWER_MS_MAX = 15_000;

/**
 * Connects to this host's Engine.
 * @param host `unix:///path/to/socket`; defaults to DOCKER_HOST, then to the standard socket
 * @throws PlatformError `unavailable` if no Engine responds within 15 s
 */
export async function connectEngine(host?: string): Promise<Engine> {
  const socketPath = socketOf(host ?? (process.env['DOCKER_HOST'] || `unix://${DEFAULT_SOCKET}`));
  if (!existsSync(socketPath)) throw unreachable(socketPath, 'nothing is listening on the socket');
  const { default: Client } = await import('dockerode');
  const engine = new Client({ socketPath });
  try {
    await within(ANSWER_MS_MAX, 'a ping', engine.ping());
    await agreeOnApi(engine);
    return engine;
  } catch (cause) {
    throw unreachable(socketPath, reasonOf(cause), cause);
  }
}

/** Negotiates the API version. Call it again after the Engine restarts, because its version may have changed. */
export async function agreeOnApi(engine: Engine): Promise<void> {
  const modem = engine.modem as { version?: string };
  delete modem.version;
  const { ApiVersion, MinAPIVersion } = (await within(
    ANSWER_MS_MAX,
    'a request for its version',
    engine.version(),
  )) as {
    readonly ApiVersion?: string;
    readonly MinAPIVersion?: string;
  };
  const newest = minorOf(ApiVersion) ?? API_MINOR;
  modem.version = `v1.${Math.max(minorOf(MinAPIVersion) ?? 0, Math.min(API_MINOR, newest))}`;
}

/** A client without a version gets the Engine's newest API, with fields that the agreed one leaves out. */
export async function withNewestApi(engine: Engine): Promise<Engine> {
  const { default: Client } = await import('dockerode');
  return new Client({ socketPath: socketPathOf(engine) });
}

/** `1.41` is 41. */
function minorOf(version: string | undefined): number | null {
  const minor = /^1\.(\d+)$/.exec(version ?? '')?.[1];
  return minor === undefined ? null : Number(minor);
}

/** Connects to this host's Engine, or returns null if it is unreachable. */
export async function findEngine(): Promise<Engine | null> {
  try {
    return await connectEngine();
  } catch (error) {
    if (error instanceof PlatformError && error.code === 'unavailable') return null;
    throw error;
  }
}

export function socketPathOf(engine: Engine): string {
  return (engine.modem as { readonly socketPath?: string }).socketPath ?? DEFAULT_SOCKET;
}

function unreachable(socketPath: string, reason: string, cause?: unknown): PlatformError {
  return new PlatformError('unavailable', `Cannot reach a Docker Engine at "${socketPath}": ${reason}`, {
    hint: 'Start Docker, set DOCKER_HOST to its socket, or use --runtime process',
    cause,
  });
}

/** Rejects remote Engines, because dynos must be on this host's networks and builds mount its folders. */
function socketOf(host: string): string {
  if (host.startsWith('unix://')) return host.slice('unix://'.length) || DEFAULT_SOCKET;
  throw new PlatformError('unavailable', `Cannot use the Docker Engine "${host}": it is not on this host`, {
    hint: 'Set DOCKER_HOST to a unix:// socket, or use --runtime process',
  });
}

/** The HTTP status of an error response from the Engine, or null for other errors. */
export function statusOf(error: unknown): number | null {
  return (error as { statusCode?: number } | null)?.statusCode ?? null;
}

/** Whether the Engine has answered with an error, so that the fault may lie with the one object that was named. */
export function isRefusal(error: unknown): boolean {
  return statusOf(error) !== null;
}

/** The Engine's error message without the text that the client library adds. */
export function reasonOf(error: unknown): string {
  const { json, message, code } = error as { json?: { message?: string }; message?: string; code?: string };
  if (code === 'ECONNREFUSED' || code === 'ENOENT') return 'nothing is listening on the socket';
  return json?.message ?? (message === undefined || message === '' ? String(error) : message);
}

/** Whether the connection to the Engine failed, as opposed to the Engine rejecting the request. */
export function isAway(error: unknown): boolean {
  const { code, message, path } = error as Partial<NodeJS.ErrnoException>;
  return (
    code === 'ECONNREFUSED' ||
    // Only the error for a missing file has a path.
    (code === 'ENOENT' && path === undefined) ||
    code === 'ECONNRESET' ||
    code === 'EPIPE' ||
    message === 'socket hang up'
  );
}

/** Converts an Engine error for users. `what` starts the message, for example `Cannot start "web.1"`. */
export function engineError(what: string, cause: unknown): PlatformError {
  if (cause instanceof PlatformError) return cause;
  if (isAway(cause)) {
    return new PlatformError('unavailable', `${what}: the Docker Engine is not responding`, { cause });
  }
  const reason = reasonOf(cause);
  const isFull = /no space left/i.test(reason);
  return new PlatformError(isFull ? 'disk_full' : 'internal', `${what}: ${reason}`, { cause });
}

/**
 * Rejects with `timeout` if the request takes longer than `ms`. The request is not cancelled.
 * @param what a noun phrase for the message, such as "a request to create a container"
 */
export async function within<T>(ms: number, what: string, request: Promise<T>): Promise<T> {
  const message = `Timed out: the Docker Engine did not respond to ${what} within ${ms / 1000} s`;
  return await withinLimit(request, ms, () => new PlatformError('timeout', message));
}

export function createContainer(
  engine: Engine,
  options: Docker.ContainerCreateOptions,
  withinMs: number,
): Promise<Docker.Container> {
  return within(withinMs, 'a request to create a container', engine.createContainer(options));
}

export function inspectContainer(
  container: Docker.Container,
  withinMs: number,
): Promise<Docker.ContainerInspectInfo> {
  return within(withinMs, 'a request to inspect a container', container.inspect());
}

/** For `catch`: null if the Engine has no such object. */
export function nullIfNotFound(error: unknown): null {
  if (statusOf(error) === 404) return null;
  throw error;
}

/** For `catch`: null if the Engine lacks the object, or has a damaged one. */
export function nullIfRefused(error: unknown): null {
  if (isRefusal(error)) return null;
  throw error;
}

/** Ignores errors that mean the object is already stopped, removed or being removed. */
export async function unlessGone(request: Promise<unknown>): Promise<void> {
  try {
    await request;
  } catch (error) {
    const status = statusOf(error);
    if (status === 404 || status === 304) return;
    if (status === 409 && /already in progress|is not running/.test(reasonOf(error))) return;
    throw error;
  }
}
