import { createServer, type Server, type Socket } from 'node:net';
import { join } from 'node:path';
import type { Logger } from 'pino';
import { readScript } from '../../../../../outside/read-script.ts';
import { listenPrivately } from '../../../../lib/processes/listen-privately.ts';
import { Frames } from '../output/frames.ts';
import { startAttached, type HostHelper } from '../host-script.ts';
import { ownedBy } from '../labels.ts';
import { helperName } from '../../../../lib/docker/helper-name.ts';

export const LOOK_UP_FLOWS: string = readScript(import.meta.dirname, 'flow-lookups.pl');

/**
 * Tells the router where a UDP flow was going before the firewall redirected it. That needs CAP_NET_ADMIN, so each
 * connection gets a helper container. The router connects at the first datagram, so most hosts never run one.
 */
export class FlowLookups {
  readonly path: string;
  readonly #helper: HostHelper;
  readonly #log: Logger;
  readonly #routers = new Set<Socket>();
  readonly #server: Server = createServer((router) => void this.#serve(router)).unref();
  #isClosed = false;
  /** The router tries again every second. */
  #hasWarned = false;

  /** @param dataDir the peer's data directory */
  constructor(dataDir: string, helper: HostHelper, log: Logger) {
    this.path = join(dataDir, 'docker', 'flows.sock');
    this.#helper = helper;
    this.#log = log;
  }

  async listen(): Promise<void> {
    if (!this.#server.listening && !this.#isClosed) await listenPrivately(this.#server, this.path);
  }

  close(): void {
    this.#isClosed = true;
    this.#server.close();
    for (const router of this.#routers) router.destroy();
  }

  async #serve(router: Socket): Promise<void> {
    const { engine, image, peer } = this.#helper;
    this.#routers.add(router);
    router.on('error', () => {}).once('close', () => this.#routers.delete(router));
    try {
      const helper = await startAttached(engine, {
        Image: image,
        Entrypoint: ['/usr/bin/perl', '-e', LOOK_UP_FLOWS],
        Cmd: [],
        name: helperName('udp-lookup'),
        Labels: ownedBy(peer, 'image'),
        HostConfig: {
          NetworkMode: 'host',
          UsernsMode: 'host',
          SecurityOpt: ['label=disable'],
          CapDrop: ['ALL'],
          CapAdd: ['NET_ADMIN'],
          ReadonlyRootfs: true,
        },
      });
      this.#hasWarned = false;
      if (router.destroyed) return void helper.destroy();
      const frames = new Frames((bytes) => void router.write(bytes));
      helper.on('data', (data: Buffer) => frames.push(data)).once('close', () => router.destroy());
      router.once('close', () => helper.destroy()).pipe(helper);
    } catch (err) {
      if (!this.#hasWarned) this.#log.warn({ err }, 'could not start the helper for UDP between services');
      this.#hasWarned = true;
      router.destroy();
    }
  }
}
