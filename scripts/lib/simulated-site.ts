import { newSeed, signerOf } from '../../agent/sites/lib/link-keys.ts';
import { Connection } from '../../outside/channels/connection.ts';
import { dialLink, exchangeVerdicts, greet } from '../../agent/sites/link/handshake.ts';
import { ORDER_BYTES_MAX, pack, unpack, type Parts } from '../../agent/sites/link/packing.ts';
import { answering, answerRequest, askOver } from '../../agent/sites/link/requests.ts';
import type { OrderStamp } from '../../src/ledger/sites/site-types.ts';
import { parseSiteInvite, type SiteToken } from '../../src/sites/link/invite-token.ts';
import { isPinned } from '../../src/sites/link/judge-greeting.ts';
import { ADDRESSES, HELD, ORDER, REPORT } from '../../src/sites/link/messages.ts';

/** A site's end of a link without an agent. It takes orders, and reports what it is told to. */
export class SimulatedSite {
  held: OrderStamp | null = null;
  onOrder: (order: Parts) => void = () => {};
  readonly #token: SiteToken;
  readonly #key = signerOf(newSeed());
  #connection: Connection | null = null;

  constructor(invite: string) {
    this.#token = parseSiteInvite(invite);
  }

  get connection(): Connection {
    if (this.#connection === null) throw new Error('The site has not connected');
    return this.#connection;
  }

  /** @param address `HOST:PORT`. The default is the invite's first */
  async connect(address: string = this.#token.addresses[0] ?? ''): Promise<void> {
    const { site, name, purpose, office: pin, ticket } = this.#token;
    const socket = await dialLink(address, site, AbortSignal.timeout(60_000));
    const own = { site, pin, key: this.#key, ticket: signerOf(ticket), isEmpty: false, isDirect: false };
    const proven = await greet(socket, { ...own, side: 'site', formerKey: () => null });
    const { tag } = await exchangeVerdicts(socket, {
      tag: isPinned({ pin }, proven) ? 'welcome' : 'stranger',
    });
    if (tag !== 'welcome') {
      socket.destroy();
      throw new Error(`The office refused: ${tag}`);
    }
    const services = [
      answering(ADDRESSES, () => null),
      answering(ORDER, ({ stamp, packed }) => {
        this.held = stamp;
        this.onOrder(unpack(packed, ORDER_BYTES_MAX));
        return stamp;
      }),
    ];
    const link = { id: site, name, purpose, side: 'site' } as const;
    this.#connection = new Connection(socket, {
      isDialler: true,
      onChannel: (channel) =>
        void answerRequest(channel, link, (asked) => services.find(({ service }) => service.name === asked)),
    });
    await askOver(this.connection, HELD, this.held);
  }

  /** @param report by the names of its parts */
  async report(report: Parts): Promise<void> {
    await askOver(this.connection, REPORT, pack(JSON.stringify(report)));
  }

  [Symbol.dispose](): void {
    this.#connection?.close();
  }
}
