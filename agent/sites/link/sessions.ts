import type { Duplex } from 'node:stream';
import { findLink, mustFindLink } from '../../../src/ledger/sites/links.ts';
import type { SiteId } from '../../../src/ledger/sites/site-types.ts';
import { HANDSHAKE_BYTES, wireBytes } from '../../../src/sites/link/costs.ts';
import { END } from '../../../src/sites/link/messages.ts';
import { Connection } from '../../../outside/channels/connection.ts';
import type { LinkParts, Session } from './link-parts.ts';
import type { Notebook } from './notebook.ts';
import { OfficeEnd } from './office-end.ts';
import { answering, answerRequest, askOver } from './requests.ts';
import { SiteEnd } from './site-end.ts';
import type { Served } from './site-links.ts';
import type { Greeted, Trust } from './trust.ts';
import { TwinWatch } from './twin-watch.ts';

/** Each half of a split site has one, and others may have died unnoticed. */
const SESSIONS_MAX = 3;
/** An entrance needs one for each visitor. */
const DIRECT_MAX = { entrance: 3_000, apps: 16, backups: 16 } as const;
/** Longer than the time between an entrance's pings, so that a spare lane does not pay for both. */
const KEEP_ALIVE_MS = 120_000;
const GOODBYE_MS = 5_000;

/** The authenticated connections of this host. */
export class Sessions {
  readonly twins: TwinWatch;
  readonly #parts: LinkParts;
  readonly #notebook: Notebook;
  readonly #trust: Trust;
  readonly #ends: { readonly office: OfficeEnd; readonly site: SiteEnd };
  /** Newest first. */
  readonly #sessions = new Map<SiteId, readonly Session[]>();
  readonly #direct = new Map<SiteId, Set<Greeted>>();
  readonly #leaving = new WeakSet<Session>();

  constructor(parts: LinkParts, notebook: Notebook, trust: Trust) {
    this.#parts = parts;
    this.#notebook = notebook;
    this.#trust = trust;
    this.twins = new TwinWatch(parts, notebook, this.#sessions);
    this.#ends = { office: new OfficeEnd(parts, notebook), site: new SiteEnd(parts, notebook) };
  }

  newest(site: SiteId): Connection | undefined {
    return this.#sessions.get(site)?.[0]?.connection;
  }

  begin(greeted: Greeted, isDialler: boolean): Connection {
    this.#mustHold(greeted);
    const { site, socket, ownKey, theirKey } = greeted;
    const { speaker } = greeted.proven;
    const { side } = mustFindLink(this.#parts.localPeer.view(), site);
    const goodbye = answering(END[side], async () => {
      this.#leaving.add(session);
      await this.#trust.ended(site).finally(() => connection.close());
      return null;
    });
    const connection: Connection = new Connection(socket, {
      isDialler,
      onChannel: (channel) => this.answer(channel, site, [...end.services, goodbye]),
      onTraffic: (bytes, wasHeard) => {
        this.#notebook.count(site, bytes);
        if (wasHeard && this.newest(site) === connection) end.onHeard();
      },
    });
    const session: Session = {
      site,
      ownKey,
      theirKey,
      connection,
      speaker,
      hasTwin: () => this.twins.has(session),
      note: () => end.onHeard(),
    };
    const end = this.#ends[side].begin(session);
    const all = [session, ...(this.#sessions.get(site) ?? [])];
    this.#sessions.set(site, all);
    all[SESSIONS_MAX]?.connection.close();
    connection.closed.addEventListener('abort', () => {
      const rest = (this.#sessions.get(site) ?? []).filter((each) => each !== session);
      this.#sessions.set(site, rest);
      if (rest.length === 0) this.#notebook.hold(site, false);
      this.twins.review(site);
    });
    end.onHeard();
    this.#notebook.write(site, 'attempt', {});
    if (!isDialler) this.#notebook.count(site, HANDSHAKE_BYTES);
    this.#notebook.hold(site, true);
    this.twins.review(site);
    return connection;
  }

  /** Tracks a connection that carries one request. */
  addDirect(greeted: Greeted): void {
    this.#mustHold(greeted);
    const { site, socket } = greeted;
    const open = this.#direct.get(site) ?? new Set<Greeted>();
    if (open.size >= DIRECT_MAX[mustFindLink(this.#parts.localPeer.view(), site).purpose])
      throw new Error('the link has too many connections');
    this.#direct.set(site, open.add(greeted));
    socket.setKeepAlive(true, KEEP_ALIVE_MS).once('close', () => {
      open.delete(greeted);
      this.#notebook.count(site, HANDSHAKE_BYTES + wireBytes(socket.bytesRead + (socket.bytesWritten || 0)));
    });
  }

  answer(channel: Duplex, site: SiteId, own: readonly Served[] = []): void {
    const { localPeer, siteLinks, log } = this.#parts;
    const link = findLink(localPeer.view(), site);
    if (link === undefined) return void channel.destroy();
    const find = (name: string): Served | undefined => {
      const served =
        own.find(({ service }) => service.name === name) ?? siteLinks.services.get(`${link.side} ${name}`);
      if (served?.service.refusesTwins !== true) return served;
      return {
        ...served,
        answer: (...asked) => this.twins.mustBeSingle(site).then(() => served.answer(...asked)),
      };
    };
    answerRequest(channel, link, find).catch((err: unknown) =>
      log.error({ site: link.name, err }, 'link service failed'),
    );
  }

  /** Call after each change of the view. Closes the connections that are no longer trusted. */
  review(): void {
    for (const open of this.#direct.values())
      for (const each of open)
        if (!this.#trust.mayLink(each.site) || !this.#trust.holds(each)) each.socket.destroy();
    for (const sessions of this.#sessions.values())
      for (const session of sessions) {
        if (!this.#trust.mayLink(session.site)) session.connection.close();
        else if (!this.#trust.holds(session)) this.#dismiss(session);
      }
    this.#ends.office.wake();
  }

  #dismiss(session: Session): void {
    const { site, connection } = session;
    const ended = this.#parts.localPeer.view().sites?.ended.get(site);
    if (ended === undefined) return connection.close();
    if (this.#leaving.has(session)) return;
    this.#leaving.add(session);
    // The other end confirms by closing the connection.
    const close = (): void => connection.close();
    askOver(connection, END[ended.side === 'site' ? 'office' : 'site'], null, GOODBYE_MS).then(close, close);
  }

  #mustHold(greeted: Greeted): void {
    if (greeted.socket.destroyed) throw new Error('the connection was closed');
    if (!this.#trust.mayLink(greeted.site) || !this.#trust.holds(greeted))
      throw new Error('a key of the link has changed');
  }
}
