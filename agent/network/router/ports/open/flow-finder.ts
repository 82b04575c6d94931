import { connect, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import type { Place } from '../../../../../src/place.ts';

/** The first answer waits for a container to start. */
const ANSWER_MS_MAX = 30_000;
const RECONNECT_AFTER_MS = 1_000;

/** Asks where UDP flows were going. agent/dynos/runtimes/docker/networks/flow-lookups.ts answers, in order. */
export class FlowFinder {
  readonly #waiting: ((place: Place | null) => void)[] = [];
  #link: Socket | null = null;
  #closedAt = -Infinity;

  /** Null if the flow is unknown, or the agent does not answer. */
  async find(path: string, listener: Place, client: Place): Promise<Place | null> {
    if (performance.now() - this.#closedAt < RECONNECT_AFTER_MS) return null;
    const link = (this.#link ??= this.#connect(path));
    link.write(`${listener.host} ${listener.port} ${client.host} ${client.port}\n`);
    const timer = setTimeout(() => link.destroy(), ANSWER_MS_MAX);
    const place = await new Promise<Place | null>((resolve) => this.#waiting.push(resolve));
    clearTimeout(timer);
    return place;
  }

  close(): void {
    this.#link?.destroy();
  }

  #connect(path: string): Socket {
    // `error` is always followed by `close`.
    const link = connect(path).on('error', () => {});
    const lines = createInterface({ input: link }).on('error', () => {});
    lines.on('line', (line) => {
      const [host = '', port] = line.split(' ');
      this.#waiting.shift()?.(port === undefined ? null : { host, port: Number(port) });
    });
    return link.once('close', () => {
      this.#link = null;
      this.#closedAt = performance.now();
      for (const resolve of this.#waiting.splice(0)) resolve(null);
    });
  }
}
