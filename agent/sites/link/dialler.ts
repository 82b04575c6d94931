import { addAbortListener, once } from 'node:events';
import { PassThrough } from 'node:stream';
import { z } from 'zod';
import { firstToOpen } from '../../../outside/first-to-open.ts';
import { messageOf, PlatformError } from '../../../src/errors.ts';
import type { PeerId } from '../../../src/ids.ts';
import { findLink, mustFindLink } from '../../../src/ledger/sites/links.ts';
import type { Link, SiteId } from '../../../src/ledger/sites/site-types.ts';
import {
  Allowance,
  DIAL_RATE,
  HANDSHAKE_BYTES,
  KNOCK_BYTES,
  redialMs,
} from '../../../src/sites/link/costs.ts';
import { openStream } from '../../lib/peer-service/ask.ts';
import { serveStream } from '../../lib/peer-service/serve.ts';
import type { PeerService } from '../../lib/peer-service/service.ts';
import { closeSignal } from '../../lib/waiting/close-signal.ts';
import type { Connection } from '../../../outside/channels/connection.ts';
import { dialLink } from './handshake.ts';
import type { LinkParts } from './link-parts.ts';
import type { Notebook } from './notebook.ts';
import { finish } from './requests.ts';
import type { Sessions } from './sessions.ts';
import { Refused, type Greeted, type Trust } from './trust.ts';

const STAGGER_MS = 2_500;
const HANDOVER_MS = 15_000;
const ATTEMPT_MS = 150_000;
/** A connection that ends sooner counts as a failure, and the next attempt begins at another address. */
const STEADY_MS = 120_000;

type Cost = { bytes: number };

/** Asks another host to hold the link for as long as the channel stays open. The reply is what its attempt cost. */
const HOLD: PeerService<SiteId, Cost> = {
  name: 'site-hold',
  request: z.string(),
  reply: z.object({ bytes: z.number() }),
};

export class Dialler {
  readonly #parts: LinkParts;
  readonly #notebook: Notebook;
  readonly #trust: Trust;
  readonly #sessions: Sessions;
  /** The address that answered last, and whether to begin with the one after it. */
  readonly #last = new Map<SiteId, { readonly address: string; isSpent: boolean }>();

  constructor(parts: LinkParts, notebook: Notebook, trust: Trust, sessions: Sessions) {
    this.#parts = parts;
    this.#notebook = notebook;
    this.#trust = trust;
    this.#sessions = sessions;
    serveStream(parts.mesh, HOLD, async (site) => {
      const cost = { bytes: 0 };
      const connection = await this.#connect(site, cost, parts.closing);
      if (connection === null) return { reply: cost };
      const out = new PassThrough().once('close', () => connection.close());
      addAbortListener(connection.closed, () => out.end());
      return { reply: cost, out };
    });
  }

  /** The link's duty. After each failure the next host tries, because this one alone may lack an uplink. */
  async keepConnected(site: SiteId, signal: AbortSignal): Promise<void> {
    const { localPeer, mesh } = this.#parts;
    const allowance = new Allowance(DIAL_RATE);
    const current = (): Link | undefined => findLink(localPeer.view(), site);
    // One lost probe can move the duty here for a moment, while its last host still holds the connection.
    await this.#notebook.whenReleased(site, { withinMs: HANDOVER_MS, signal });
    for (let failures = 0, link = current(); link !== undefined && !signal.aborted; link = current()) {
      const others = mesh.connected();
      const helper = others[(failures % (others.length + 1)) - 1];
      const began = performance.now();
      const { bytes } = await (helper === undefined
        ? this.#hold(site, signal)
        : this.#holdAt(helper, site, signal));
      failures = performance.now() - began > STEADY_MS ? 0 : failures + 1;
      const isAwaited = link.pin === null && (link.invite?.expiresAt ?? 0) > Date.now();
      const debtMs =
        link.purpose === 'entrance' || isAwaited ? null : allowance.spend(bytes, performance.now());
      const { ticket, invite } = link;
      const isInvitedAgain = (): boolean =>
        current()?.ticket !== ticket || current()?.invite?.key !== invite?.key;
      const withinMs = redialMs(failures, debtMs, Math.random());
      if (await localPeer.when(isInvitedAgain, { withinMs, signal })) failures = 0;
    }
  }

  /** Opens a connection for one request. */
  async direct(site: SiteId, signal: AbortSignal): Promise<Greeted> {
    const link = mustFindLink(this.#parts.localPeer.view(), site);
    let greeted: Greeted | undefined;
    try {
      if (link.dialler !== link.side) throw new Error('only the other cluster dials');
      greeted = await this.#reach(link, true, { bytes: 0 }, signal);
      this.#sessions.addDirect(greeted);
      return greeted;
    } catch (cause) {
      greeted?.socket.destroy();
      throw new PlatformError('unavailable', `Cannot open the link "${link.name}": ${messageOf(cause)}`, {
        cause,
      });
    }
  }

  async #hold(site: SiteId, signal: AbortSignal): Promise<Cost> {
    const cost = { bytes: 0 };
    const connection = await this.#connect(site, cost, signal);
    if (connection === null) return cost;
    await untilAborted(AbortSignal.any([connection.closed, signal]));
    // An ended link closes after its goodbye.
    if (findLink(this.#parts.localPeer.view(), site) !== undefined) connection.close();
    return cost;
  }

  async #holdAt(peer: PeerId, site: SiteId, signal: AbortSignal): Promise<Cost> {
    const { mesh, log } = this.#parts;
    try {
      const { reply, channel } = await openStream(mesh, peer, HOLD, site, { withinMs: ATTEMPT_MS, signal });
      channel.once('end', () => channel.destroy()).resume();
      if (!channel.destroyed && !channel.readableEnded) await untilAborted(closeSignal(channel));
      channel.destroy();
      return reply;
    } catch (err) {
      if (!signal.aborted) log.info({ peer, err }, 'another host cannot hold the link');
      return { bytes: 0 };
    }
  }

  /** Returns null after noting why it failed. */
  async #connect(site: SiteId, cost: Cost, signal: AbortSignal): Promise<Connection | null> {
    const { localPeer, log } = this.#parts;
    const link = mustFindLink(localPeer.view(), site);
    let greeted: Greeted | undefined;
    try {
      const { address, ...reached } = await this.#reach(link, false, cost, signal);
      greeted = reached;
      const last = { address, isSpent: true };
      this.#last.set(site, last);
      using _ = addAbortListener(signal, () => reached.socket.destroy());
      await this.#trust.agree(greeted);
      const connection = this.#sessions.begin(greeted, true);
      const began = performance.now();
      last.isSpent = false;
      addAbortListener(connection.closed, () => (last.isSpent = performance.now() - began < STEADY_MS));
      log.info({ site: link.name, address }, 'link connected');
      return connection;
    } catch (error) {
      if (greeted !== undefined) finish(greeted.socket);
      const failure = messageOf(error);
      const isStale =
        signal.aborted ||
        this.#parts.closing.aborted ||
        findLink(localPeer.view(), site)?.ticket !== link.ticket;
      if (isStale || this.#notebook.note(site).attempt?.failure === failure) return null;
      log.info({ site: link.name, failure }, 'link cannot connect');
      this.#notebook.write(site, 'attempt', { failure, isRefused: error instanceof Refused });
      return null;
    } finally {
      this.#notebook.count(site, cost.bytes);
    }
  }

  /** Finds the first address at which the other cluster answers. */
  async #reach(
    { id, addresses }: Link,
    isDirect: boolean,
    cost: Cost,
    signal: AbortSignal,
  ): Promise<Greeted & { readonly address: string }> {
    const last = this.#last.get(id);
    const first =
      last === undefined ? 0 : Math.max(0, addresses.indexOf(last.address) + Number(last.isSpent));
    const ordered = [...addresses.slice(first), ...addresses.slice(0, first)];
    const attempts = ordered.map((address) => async (within: AbortSignal) => {
      const socket = await dialLink(address, id, within).catch((error: NodeJS.ErrnoException) => {
        // Without a route, no packet has left the site.
        if (error.code !== 'ENETUNREACH' && error.code !== 'EHOSTUNREACH') cost.bytes += KNOCK_BYTES;
        throw error;
      });
      cost.bytes += HANDSHAKE_BYTES;
      using _ = addAbortListener(within, () => socket.destroy());
      try {
        return { ...(await this.#trust.greet(socket, id, isDirect)), address };
      } catch (error) {
        socket.destroy();
        throw error;
      }
    });
    try {
      return await firstToOpen(attempts, STAGGER_MS, ({ socket }) => socket.destroy(), signal);
    } catch (cause) {
      const errors = (cause as AggregateError).errors as readonly (NodeJS.ErrnoException | undefined)[];
      // An answer says more than a network error.
      const at = Math.max(
        0,
        errors.findIndex((error) => error?.code === undefined),
      );
      throw new Error(`${ordered[at]}: ${messageOf(errors[at])}`, { cause });
    }
  }
}

async function untilAborted(signal: AbortSignal): Promise<void> {
  if (!signal.aborted) await once(signal, 'abort');
}
