import type { Socket } from 'node:net';
import type { Logger } from 'pino';
import { clientOf } from '../../../src/network/routing/client-of.ts';
import { errorPageHtml } from '../../../src/network/routing/error-page.ts';
import {
  VISITORS_MAX,
  VISITORS_PER_CLIENT_MAX,
  type PassedVisitor,
} from '../../../src/sites/entrance/protocol.ts';
import { Counter } from '../../lib/counter.ts';
import type { LanePool } from './lane-pool.ts';

const WARN_EVERY_MS = 60_000;
/** Closing with unread input could destroy the response. */
const LINGER_MS = 1_000;
const REFUSALS = {
  full: 'This site has too many connections. Please try again later.',
  away: 'The server behind this address cannot be reached. Please try again later.',
} as const;

/** At an entrance: limits the visitors, and turns away those that cannot be served. */
export class Reception {
  readonly #log: Logger;
  readonly #clients = new Counter<string>();
  #visitors = 0;
  #warnsAt = 0;

  constructor(log: Logger) {
    this.#log = log;
  }

  async receive(visitor: PassedVisitor, socket: Socket, pool: LanePool): Promise<void> {
    const client = clientOf(visitor.address);
    if (this.#visitors >= VISITORS_MAX || this.#clients.get(client) >= VISITORS_PER_CLIENT_MAX)
      return this.#refuse(visitor, socket, 'full');
    using _ = this.#clients.hold(client);
    this.#visitors += 1;
    try {
      if (!(await pool.forward(visitor, socket))) this.#refuse(visitor, socket, 'away');
    } finally {
      this.#visitors -= 1;
    }
  }

  #refuse({ name, address, isTls }: PassedVisitor, socket: Socket, why: keyof typeof REFUSALS): void {
    if (performance.now() >= this.#warnsAt) {
      this.#warnsAt = performance.now() + WARN_EVERY_MS;
      this.#log.warn({ hostname: name, address, why }, 'visitors turned away');
    }
    // An error page over TLS would need the app's certificate.
    if (isTls) return void socket.destroy();
    const page = errorPageHtml({ title: 'Unavailable', text: REFUSALS[why] });
    socket
      .resume()
      .end(
        'HTTP/1.1 503 Service Unavailable\r\nContent-Type: text/html; charset=utf-8\r\nCache-Control: no-store\r\n' +
          `Connection: close\r\nContent-Length: ${page.length}\r\n\r\n${page}`,
      );
    setTimeout(() => socket.destroy(), LINGER_MS).unref();
  }
}
