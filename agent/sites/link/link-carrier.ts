/*
 * Runs this host's share of all links. It is loaded when the cluster gets its first one.
 *
 *   dialler.ts      holds a link's connection as a duty; the other cluster's API port passes it to `take`
 *   trust.ts        authenticates it (handshake.ts)
 *   sessions.ts     runs channels over it (connection.ts), for office-end.ts, site-end.ts and the features' services
 *   notebook.ts     tells the other hosts, which then send their requests through this one
 */
import { addAbortListener } from 'node:events';
import type { Duplex } from 'node:stream';
import { createSecureContext, TLSSocket, type SecureContext } from 'node:tls';
import { z } from 'zod';
import { cipherOptions } from '../../../outside/ciphers.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { Contact, LinkService } from '../../../src/interfaces/site-links.ts';
import type { SiteId, Sites } from '../../../src/ledger/sites/site-types.ts';
import type { View } from '../../../src/ledger/view.ts';
import { openStream } from '../../lib/peer-service/ask.ts';
import { serveStream } from '../../lib/peer-service/serve.ts';
import type { PeerService } from '../../lib/peer-service/service.ts';
import { coalesce } from '../../lib/waiting/timers.ts';
import { Dialler } from './dialler.ts';
import { readGreeting } from './handshake.ts';
import type { LinkParts } from './link-parts.ts';
import { Notebook } from './notebook.ts';
import { sendRequest } from './requests.ts';
import { Sessions } from './sessions.ts';
import type { Carrier, Opened } from './site-links.ts';
import { Trust } from './trust.ts';

/** Opens a channel on the connection that another host holds. */
const CHANNEL: PeerService<SiteId, null> = { name: 'site-channel', request: z.string(), reply: z.null() };
const CHANNEL_MS = 10_000;
const STRANGERS_MAX = 1_024;

export class LinkCarrier implements Carrier {
  readonly #parts: LinkParts;
  readonly #context: SecureContext;
  readonly #notebook: Notebook;
  readonly #trust: Trust;
  readonly #sessions: Sessions;
  readonly #dialler: Dialler;
  /** Connections that have not proved a key yet, oldest first. */
  readonly #strangers = new Set<TLSSocket>();
  readonly #announceSoon = coalesce(() => this.#announce());
  #view: View | null = null;

  constructor(parts: LinkParts) {
    this.#parts = parts;
    this.#context = createSecureContext({
      key: parts.tlsPair.keyPem,
      cert: parts.tlsPair.certPem,
      ...cipherOptions(),
    });
    this.#notebook = new Notebook(parts, this.#announceSoon);
    this.#trust = new Trust(parts, this.#notebook);
    this.#sessions = new Sessions(parts, this.#notebook, this.#trust);
    this.#dialler = new Dialler(parts, this.#notebook, this.#trust, this.#sessions);
  }

  async start(): Promise<void> {
    await this.#notebook.start();
    serveStream(this.#parts.mesh, CHANNEL, async (site) => {
      await this.#sessions.twins.mustBeSingle(site);
      const both = this.#sessions.newest(site)?.open();
      if (both === undefined) throw new PlatformError('gone', 'This host no longer holds the link');
      return { reply: null, both };
    });
    addAbortListener(this.#parts.closing, () => {
      for (const socket of this.#strangers) socket.destroy();
      this.#sessions.review();
    });
  }

  follow(view: View): void {
    if (view === this.#view) return;
    const before = this.#view?.sites;
    this.#view = view;
    this.#sessions.review();
    if (view.sites !== before) this.#compare(before, view.sites);
  }

  contact(site: SiteId): Contact {
    return this.#notebook.contact(site);
  }

  report(site: SiteId): { readonly packed: string } | null {
    return this.#notebook.note(site).report;
  }

  keepConnected(site: SiteId, signal: AbortSignal): Promise<void> {
    return this.#dialler.keepConnected(site, signal);
  }

  async open<Request, Reply>(
    site: SiteId,
    service: LinkService<Request, Reply>,
    request: Request,
    signal: AbortSignal,
    isDirect: boolean,
  ): Promise<Opened<Reply> | null> {
    const channel = isDirect
      ? (await this.#dialler.direct(site, signal)).socket
      : await this.#channelTo(site, signal);
    return channel && sendRequest(channel, service, request, signal);
  }

  accept(socket: Duplex, address: string): void {
    socket.allowHalfOpen = true;
    this.take(new TLSSocket(socket, { isServer: true, secureContext: this.#context }), address);
  }

  take(socket: TLSSocket, address: string): void {
    socket.on('error', () => socket.destroy()).setNoDelay(true);
    if (this.#parts.closing.aborted) return void socket.destroy();
    // The oldest makes room, so that idle connections cannot keep the sites out.
    const [oldest] = this.#strangers;
    if (oldest !== undefined && this.#strangers.size >= STRANGERS_MAX)
      this.#strangers.delete(oldest.destroy());
    this.#strangers.add(socket);
    this.#welcome(socket)
      .finally(() => this.#strangers.delete(socket))
      .catch((err: unknown) => {
        this.#parts.log.debug({ address, err }, 'link refused');
        // The verdict must still get out.
        socket.resume().end();
        setTimeout(() => socket.destroy(), 1_000).unref();
      });
  }

  async #welcome(socket: TLSSocket): Promise<void> {
    const heard = await readGreeting(socket);
    const greeted = await this.#trust.greet(socket, heard.site, heard.isDirect, heard);
    if (heard.isDirect) {
      this.#sessions.addDirect(greeted);
      this.#sessions.answer(socket, heard.site);
    } else {
      await this.#trust.agree(greeted);
      this.#sessions.begin(greeted, false);
    }
  }

  async #channelTo(site: SiteId, signal: AbortSignal): Promise<Duplex | null> {
    const { mesh } = this.#parts;
    await this.#sessions.twins.mustBeSingle(site);
    let failure: unknown = null;
    for (const peer of this.#notebook.holders(site)) {
      if (peer === mesh.self) return this.#sessions.newest(site)?.open() ?? null;
      try {
        const options = { withinMs: CHANNEL_MS, signal: AbortSignal.any([signal]) };
        return (await openStream(mesh, peer, CHANNEL, site, options)).channel;
      } catch (error) {
        if (error instanceof PlatformError && error.code === 'conflict') throw error;
        if (!(error instanceof PlatformError && error.code === 'gone')) failure = error;
      }
    }
    if (failure !== null) throw failure;
    return null;
  }

  #compare(before: Sites | undefined, after: Sites | undefined): void {
    for (const [site, link] of after?.links ?? []) {
      const was = before?.links.get(site);
      if (was !== link) this.#announceSoon();
      // The last refusal was about another invite.
      if (before !== undefined && was?.ticket !== link.ticket && link.side === 'site')
        this.#notebook.write(site, 'attempt', {});
    }
    for (const site of before?.links.keys() ?? []) if (after?.links.has(site) !== true) this.#announceSoon();
  }

  #announce(): void {
    const { siteLinks, tasks, closing } = this.#parts;
    if (closing.aborted) return;
    this.#sessions.twins.reviewAll();
    for (const handler of siteLinks.handlers) tasks.run('follow a change of a site', async () => handler());
  }
}
