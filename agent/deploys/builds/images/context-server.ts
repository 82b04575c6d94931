/**
 * With the containerd image store, Engines before 28 lose a build context that is uploaded to BuildKit. They can
 * download one, so we serve it to them. https://github.com/moby/moby/issues/47717
 */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { pipeline, type Readable } from 'node:stream';

const FIXED_IN_ENGINE = 28;

export type EngineInfo = {
  readonly ServerVersion: string;
  readonly DriverStatus?: readonly (readonly string[])[] | null;
};

export type ContextServer = Disposable & { readonly url: string };

export function losesUploadedContext({ ServerVersion, DriverStatus }: EngineInfo): boolean {
  const hasContainerdStore = (DriverStatus ?? []).flat().includes('io.containerd.snapshotter.v1');
  return hasContainerdStore && Number.parseInt(ServerVersion, 10) < FIXED_IN_ENGINE;
}

/** Serves `context` once, on loopback. The path is secret because other users of the host can reach the port. */
export async function serveContext(context: Readable): Promise<ContextServer> {
  const path = `/${randomUUID()}`;
  let isTaken = false;
  const server = createServer((request, response) => {
    if (isTaken || request.method !== 'GET' || request.url !== path) {
      response.writeHead(404).end();
      return;
    }
    isTaken = true;
    // A failure cuts the response short, which the Engine reports as a failed build.
    pipeline(context, response, () => undefined);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}${path}`,
    [Symbol.dispose]: (): void => server.close().closeAllConnections(),
  };
}
