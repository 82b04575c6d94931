import { createServer, type Server, type Socket } from 'node:net';
import { join } from 'node:path';
import { addAbortSignal } from 'node:stream';
import type { Logger } from 'pino';
import { readScript } from '../../../../../outside/read-script.ts';
import { startAttached } from '../../../../lib/docker/line-helper.ts';
import { withToolbox } from '../../../../lib/docker/toolbox.ts';
import { listenPrivately } from '../../../../lib/processes/listen-privately.ts';
import type { HelperParts } from '../kept-helper.ts';
import { Frames } from '../output/frames.ts';
import { helperContainer } from '../labels.ts';

export const LOOK_UP_FLOWS: string = readScript(import.meta.dirname, 'flow-lookups.pl');

type Parts = HelperParts & { readonly log: Logger };

/**
 * Tells the router where a UDP flow was going before the firewall redirected it. That needs CAP_NET_ADMIN, so each
 * connection gets a helper container. The router connects at the first datagram, so most hosts never run one.
 */
export class FlowLookups {
  readonly path: string;
  readonly #parts: Parts;
  readonly #server: Server = createServer((router) => void this.#serve(router)).unref();
  /** The router tries again every second. */
  #hasWarned = false;

  /** @param dataDir the peer's data directory */
  constructor(dataDir: string, parts: Parts) {
    this.path = join(dataDir, 'docker', 'flows.sock');
    this.#parts = parts;
    parts.closing.addEventListener('abort', () => this.#server.close());
  }

  async listen(): Promise<void> {
    if (!this.#server.listening && !this.#parts.closing.aborted)
      await listenPrivately(this.#server, this.path);
  }

  async #serve(router: Socket): Promise<void> {
    addAbortSignal(this.#parts.closing, router).on('error', () => {});
    try {
      const options = {
        ...helperContainer('udp-lookup', this.#parts.helper),
        Entrypoint: ['/usr/bin/perl', '-e', LOOK_UP_FLOWS],
        Cmd: [],
        StopSignal: 'SIGKILL',
        HostConfig: {
          NetworkMode: 'host',
          UsernsMode: 'host',
          SecurityOpt: ['label=disable'],
          CapDrop: ['ALL'],
          CapAdd: ['NET_ADMIN'],
          ReadonlyRootfs: true,
        },
      };
      const helper = await withToolbox(this.#parts.helper, () =>
        startAttached(this.#parts.helper.engine, options),
      );
      this.#hasWarned = false;
      if (router.destroyed) return void helper.destroy();
      const frames = new Frames((bytes) => void router.write(bytes));
      helper.on('data', (data: Buffer) => frames.push(data)).once('close', () => router.destroy());
      router.once('close', () => helper.destroy()).pipe(helper);
    } catch (err) {
      if (!this.#hasWarned)
        this.#parts.log.warn({ err }, 'could not start the helper for UDP between services');
      this.#hasWarned = true;
      router.destroy();
    }
  }
}
