import type { TLSSocket } from 'node:tls';
import { remembered } from '../../../src/lib/collections/remembered.ts';
import { isHeldBack, findLink, linksOf } from '../../../src/ledger/sites/links.ts';
import type { Link, SiteId } from '../../../src/ledger/sites/site-types.ts';
import type { Sealed } from '../../../src/ledger/values.ts';
import {
  isPinned,
  judgeGreeting,
  REFUSALS,
  takesSeveralBoxes,
  type Proven,
  type Refusal,
} from '../../../src/sites/link/judge-greeting.ts';
import { INTRODUCE, type Greeting, type Speaker, type Verdict } from '../../../src/sites/link/messages.ts';
import { BY_KITH } from '../../lib/by-kith.ts';
import { mustHaveLinkKey, SEED_SEAL, signerOf } from '../lib/link-keys.ts';
import { exchangeVerdicts, greet } from './handshake.ts';
import type { LinkParts, Trusted } from './link-parts.ts';
import type { Notebook } from './notebook.ts';
import { rateLimit } from './rate-limits.ts';
import { speakerOf } from '../../../src/sites/link/speakers.ts';

const INTRODUCE_MS = 20_000;

export type Greeted = Trusted & { readonly socket: TLSSocket; readonly proven: Proven };

/** The other cluster will refuse the link until an admin acts. */
export class Refused extends Error {}

/** Decides who is at the other end of a connection, and records new boxes and keys. */
export class Trust {
  readonly #parts: LinkParts;
  readonly #notebook: Notebook;
  readonly #limitKeys = rateLimit('new keys', { burst: 20, msEach: 3_600_000 });
  readonly #signer = remembered((sealed: Sealed) =>
    signerOf(this.#parts.localPeer.open('cluster', SEED_SEAL, sealed)),
  );

  constructor(parts: LinkParts, notebook: Notebook) {
    this.#parts = parts;
    this.#notebook = notebook;
  }

  /** Whether this host speaks for the cluster that owns the link. */
  mayLink(site: SiteId): boolean {
    const { localPeer, closing } = this.#parts;
    const view = localPeer.view();
    const isMember =
      view.members.get(localPeer.self)?.state === 'member' && localPeer.twins().copyOf === null;
    return isMember && !isHeldBack(view, site) && !localPeer.hasUndoneOps && !closing.aborted;
  }

  holds({ site, ownKey, theirKey }: Trusted): boolean {
    const view = this.#parts.localPeer.view();
    return findLink(view, site)?.pin === theirKey && view.sites?.keys[0]?.key === ownKey;
  }

  async greet(socket: TLSSocket, site: SiteId, isDirect: boolean, heard?: Greeting): Promise<Greeted> {
    const view = this.#parts.localPeer.view();
    const { side, purpose, pin, ticket, isEnded } = this.#mustKnow(site);
    const key = this.#signer(mustHaveLinkKey(view).secret);
    const proven = await greet(
      socket,
      {
        site,
        side,
        pin,
        key,
        isDirect,
        isEmpty: this.#isEmpty(),
        speaker: side === 'site' && purpose === 'apps' && !isDirect ? this.#speaker() : undefined,
        ticket: ticket === null || isDirect || isEnded ? null : this.#signer(ticket),
        formerKey: (wanted) => {
          const former = view.sites?.keys.find((each) => each.key === wanted);
          return former === undefined ? null : this.#signer(former.secret);
        },
      },
      heard,
    );
    if (side === 'site' && !isPinned({ pin }, proven)) throw new Error("it does not have the office's key");
    return { site, socket, proven, ownKey: key.peer, theirKey: proven.key };
  }

  /** Exchanges verdicts, and throws unless both ends welcome each other. */
  async agree({ site, socket, proven }: Greeted): Promise<void> {
    const { localPeer, log } = this.#parts;
    const link = this.#mustKnow(site);
    const own = await this.#judge(link, proven).catch((err: unknown): Verdict => {
      log.warn({ site: link.name, err }, 'cannot take a link');
      return { tag: 'busy' };
    });
    const { tag, token } = await exchangeVerdicts(socket, own);
    if (own.tag === 'expired') throw new Refused(REFUSALS.expired.text);
    if (own.tag === 'busy') throw new Error("this cluster could not record the other one's key");
    if (own.tag !== 'welcome') throw new Refused("it has neither the site's key nor an open invite");
    if (tag === 'welcome') return;
    if (tag === 'ended') await this.ended(site);
    if (
      tag === 'join' &&
      token !== undefined &&
      link.side === 'site' &&
      takesSeveralBoxes(link) &&
      this.#isEmpty()
    ) {
      await this.#parts.joinCluster(token);
      // The agent restarts now.
      await localPeer.when(() => false, { withinMs: INTRODUCE_MS, signal: this.#parts.closing });
    }
    const { isFinal, text } = REFUSALS[Object.hasOwn(REFUSALS, tag) ? (tag as Refusal) : 'busy'];
    throw isFinal ? new Refused(text) : new Error(text);
  }

  /** The other cluster has ended the link. The office only notes that, because a site has no say in its ledger. */
  async ended(site: SiteId): Promise<void> {
    const { localPeer } = this.#parts;
    if (findLink(localPeer.view(), site)?.side === 'site')
      await localPeer.command({ type: 'site.set', site, fields: { isEnded: true } }, BY_KITH);
    else this.#notebook.write(site, 'seen', { lastAt: Date.now(), hasLeft: true });
  }

  async #judge(link: Link, proven: Proven): Promise<Verdict> {
    const { localPeer, siteLinks } = this.#parts;
    const site = link.id;
    const judged = judgeGreeting(link, proven, localPeer.peers(), Date.now());
    if (judged.tag === 'repin') {
      this.#limitKeys(site);
      await localPeer.command({ type: 'site.repin', site, from: judged.from, to: proven.key }, BY_KITH);
      return { tag: 'welcome' };
    }
    if (judged.tag !== 'admit') return judged;
    await localPeer.command({ type: 'site.admit', site, invite: judged.invite, box: proven.key }, BY_KITH);
    if (this.#mustKnow(site).pin === proven.key) return { tag: 'welcome' };
    if (!proven.isEmpty) return { tag: 'taken' };
    if (!siteLinks.contact(site).isConnected) return { tag: 'away' };
    return {
      tag: 'join',
      token: await siteLinks.ask(site, INTRODUCE, proven.key, AbortSignal.timeout(INTRODUCE_MS)),
    };
  }

  #mustKnow(site: SiteId): Link {
    const view = this.#parts.localPeer.view();
    const link = findLink(view, site) ?? view.sites?.ended.get(site);
    if (link === undefined || !this.mayLink(site)) throw new Error('this host may not use the link');
    return link;
  }

  #speaker(): Speaker {
    const { localPeer } = this.#parts;
    return speakerOf(localPeer.view().cluster, localPeer.self, localPeer.run);
  }

  #isEmpty(): boolean {
    const view = this.#parts.localPeer.view();
    return view.members.size === 1 && view.apps.size === 0 && linksOf(view).length === 1;
  }
}
