import type { Logger } from 'pino';
import type { Tasks } from '../../lib/waiting/tasks.ts';
import type { Gossip } from './gossip.ts';
import type { Libp2pNode } from './libp2p-node.ts';
import type { Link, Links } from './links.ts';

/**
 * Checks without a gossip stream before the link is closed (one minute). The limit is generous because gossip only
 * matters for unlinked peers, and streams open late when a whole cluster starts at once.
 */
const CHECKS_MAX = 12;
/** Failed checks between retries of identify. */
const CHECKS_PER_TRY = 4;

/**
 * Keeps gossip working on every link. gossipsub opens its stream when a connection is identified, and never reopens it
 * after a failure such as a buffer overflow. We therefore run identify on links only, and again if the stream is
 * missing. If that fails, the link is closed and redialled.
 */
export class GossipWatch {
  readonly #libp2p: Libp2pNode;
  readonly #gossip: Gossip;
  readonly #links: Links;
  readonly #tasks: Tasks;
  readonly #log: Logger;
  /** Consecutive checks at which a link had no gossip stream. */
  readonly #missed = new WeakMap<Link, number>();

  constructor(libp2p: Libp2pNode, gossip: Gossip, links: Links, tasks: Tasks, log: Logger) {
    this.#libp2p = libp2p;
    this.#gossip = gossip;
    this.#links = links;
    this.#tasks = tasks;
    this.#log = log;
  }

  /** Exchanges addresses and protocols with the peer. The resulting libp2p event starts gossipsub. */
  identify({ peer, connection }: Link): void {
    this.#tasks.run('identify', async () => {
      try {
        await this.#libp2p.services.identify.identify(connection);
      } catch (err) {
        this.#log.debug({ peer, err }, 'identify failed');
      }
    });
  }

  /** Call every few seconds. */
  check(): void {
    for (const link of this.#links.all()) {
      const missed = this.#gossip.hasStream(link.connection) ? 0 : (this.#missed.get(link) ?? 0) + 1;
      this.#missed.set(link, missed);
      if (missed >= CHECKS_MAX) {
        this.#log.warn({ peer: link.peer }, 'no gossip stream, reconnecting');
        this.#links.drop(link.peer, 'The link has no gossip stream');
      } else if (missed % CHECKS_PER_TRY === CHECKS_PER_TRY - 1) {
        this.#log.debug({ peer: link.peer, missed }, 'no gossip stream');
        this.identify(link);
      }
    }
  }
}
