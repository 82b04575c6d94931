import { randomUUID } from 'node:crypto';
import type { Readable } from 'node:stream';
import type Docker from 'dockerode';

/** How long to wait for a cancelled build to exit. */
const END_MS_MAX = 10_000;

/** Starts a BuildKit build, and cancels it when `signal` aborts. */
export async function buildByBuildKit(
  docker: Docker,
  context: Readable,
  options: Docker.ImageBuildOptions,
  signal: AbortSignal,
): Promise<NodeJS.ReadableStream> {
  signal.throwIfAborted();
  const buildid = randomUUID();
  const named: Docker.ImageBuildOptions & { readonly buildid: string } = {
    ...options,
    version: '2',
    buildid,
  };
  let answer: Readable | null = null;
  const callOff = (): void => {
    // Let the Engine end the response, because dockerode closes its session only then.
    post(docker, '/build/cancel?', { id: buildid }).catch(() => undefined);
    setTimeout(() => answer?.destroy(), END_MS_MAX).unref();
  };
  signal.addEventListener('abort', callOff, { once: true });
  answer = (await docker.buildImage(context, named)) as Readable;
  answer.once('close', () => signal.removeEventListener('abort', callOff));
  // The Engine ignores a cancellation that arrives before the build.
  if (signal.aborted) callOff();
  return answer;
}

/** Evicts the least recently used build cache. By default, older Engines keep it forever. */
export async function trimCache(docker: Docker, bytesMax: number): Promise<void> {
  // A failure only costs disk space, and the next build retries.
  await post(docker, '/build/prune?', { 'keep-storage': bytesMax }).catch(() => undefined);
}

/** Calls an Engine endpoint that dockerode has no method for. */
async function post(
  docker: Docker,
  path: string,
  options: Readonly<Record<string, string | number>>,
): Promise<void> {
  const { promise, resolve, reject } = Promise.withResolvers<void>();
  const request = { path, method: 'POST', options, statusCodes: { 200: true, 204: true } };
  (docker.modem as { dial: (request: object, done: (error: Error | null) => void) => void }).dial(
    request,
    (error) => (error === null ? resolve() : reject(error)),
  );
  return promise;
}
