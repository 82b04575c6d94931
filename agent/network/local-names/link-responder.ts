import { randomInt } from 'node:crypto';
import { parseMessage } from '../../../src/network/local-names/messages.ts';
import { nextWakeOf, stepResponder } from '../../../src/network/local-names/responder.ts';
import {
  createResponder,
  type Responder,
  type ResponderEvent,
} from '../../../src/network/local-names/responder-state.ts';
import { LinkSockets } from './link-sockets.ts';
import type { OpenLink } from './links.ts';

/** Runs the responder of one interface, with its sockets and its timer. */
export class LinkResponder {
  readonly link: OpenLink;
  readonly sockets: LinkSockets;
  state: Responder;
  #timer: NodeJS.Timeout | undefined;

  constructor(link: OpenLink, mark: string) {
    this.link = link;
    this.state = createResponder(mark, randomInt(2 ** 32));
    this.sockets = new LinkSockets(link, (bytes, from) => {
      const message = parseMessage(bytes);
      if (message !== null) this.step({ tag: 'heard', message, from });
    });
  }

  step(event: ResponderEvent): void {
    const now = performance.now();
    const { state, effects } = stepResponder(this.state, event, now);
    const isSame = state.claims === this.state.claims;
    this.state = state;
    for (const datagram of effects) this.sockets.send(datagram);
    if (isSame && event.tag !== 'wake') return;
    clearTimeout(this.#timer);
    const waitMs = Math.ceil(nextWakeOf(state) - now);
    if (waitMs < Infinity) this.#timer = setTimeout(() => this.step({ tag: 'wake' }), Math.max(1, waitMs));
  }

  /** Says no goodbye. */
  async close(): Promise<void> {
    clearTimeout(this.#timer);
    await this.sockets.close();
  }
}
