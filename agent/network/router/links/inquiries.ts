import type { RouteTarget } from '../../../../src/network/routing/table.ts';
import {
  parseFates,
  SENT_REQUESTS_MAX,
  writeLinkRequest,
  type Fate,
} from '../../../../src/network/routing/link-request.ts';
import { askRouter } from './ask-router.ts';
import { isSameWay, type PeerLink } from './peer-link.ts';
import { DIAL_TRIPS, type PeerLinks } from './peer-links.ts';
import type { RouterSettings } from '../settings.ts';

/** A request that was sent to a far router and has no response yet. */
export interface Unanswered {
  readonly target: RouteTarget;
  /**
   * Reports the request's status. Null means that the router responded, but the inquiry did not include this request.
   */
  onFate(fate: Fate | null): void;
  /** The far router has not answered the inquiry within `doubtMs`. */
  onDoubt(): void;
  /** The far router has not answered the inquiry within `silentMs`. */
  onSilence(): void;
}

/**
 * Distinguishes slow apps from failed links by asking the far router, on another connection, about unanswered requests.
 * Each path to a peer has at most one open inquiry, shared by all its waiting requests.
 */
export class Inquiries {
  readonly #links: PeerLinks;
  readonly #settings: RouterSettings;
  readonly #open = new Set<Inquiry>();

  constructor(links: PeerLinks, settings: RouterSettings) {
    this.#links = links;
    this.#settings = settings;
  }

  /**
   * @param link the connection that carried the request
   * @returns a function that removes the request from the inquiry
   */
  add(link: PeerLink, item: Unanswered): () => void {
    let inquiry = this.#open.values().find((each) => each.covers(link));
    if (inquiry === undefined) {
      inquiry = new Inquiry(this.#links, this.#settings, link, (ended) => this.#open.delete(ended));
      this.#open.add(inquiry);
    }
    const { items } = inquiry;
    items.set(link, item);
    if (inquiry.isDoubtful) item.onDoubt();
    return () => items.delete(link);
  }
}

class Inquiry {
  /** Keyed by link, because a link carries one request at a time. */
  readonly items = new Map<PeerLink, Unanswered>();
  isDoubtful = false;
  readonly #links: PeerLinks;
  readonly #link: PeerLink;
  readonly #isCut: boolean;
  readonly #onEnd: (inquiry: Inquiry) => void;
  readonly #stops: (() => void)[];
  #isEnded = false;

  constructor(
    links: PeerLinks,
    { doubtMs, silentMs }: RouterSettings,
    link: PeerLink,
    onEnd: (inquiry: Inquiry) => void,
  ) {
    this.#links = links;
    this.#link = link;
    this.#isCut = link.isCut;
    this.#onEnd = onEnd;
    // Extend the timeouts on a slow or congested path.
    const slowness = Math.max(1, (DIALS_PER_ANSWER * link.dialMs) / silentMs);
    const travelMs = links.travelMs(link.peer, DIAL_TRIPS + 1);
    this.#stops = [
      patientTimer(slowness * doubtMs + travelMs, () => this.#onDoubt()),
      patientTimer(slowness * silentMs + travelMs, () => this.#onSilence()),
    ];
    // Batch the requests that become due in the same tick.
    queueMicrotask(() => this.#ask(true));
  }

  /** Whether this inquiry also applies to the given link. */
  covers({ peer, way, isCut }: PeerLink): boolean {
    return peer === this.#link.peer && isCut === this.#isCut && (isCut || isSameWay(way, this.#link.way));
  }

  #ask(mayBeIdle: boolean): void {
    const asked = [...this.items.keys()].slice(0, SENT_REQUESTS_MAX);
    this.#stopAtEnd(
      this.#links.beside(this.#link, mayBeIdle, (link) => {
        if (typeof link !== 'string') this.#askOn(link, asked);
        // A router that refuses connections may be finishing its last requests. If it had died, they would have failed
        // by now.
        else if (link === 'peer-refused') this.#tell(new Map(asked.map((each) => [each, 'passed'])));
      }),
    );
  }

  #askOn(link: PeerLink, asked: readonly PeerLink[]): void {
    const sent = asked.map(({ id, requests }) => ({ link: id, count: requests }));
    link.requests += 1;
    this.#stopAtEnd(
      askRouter(link.socket, writeLinkRequest(sent), (answer) => {
        if (typeof answer === 'string') return;
        const fates = parseFates(answer.head, asked.length);
        if (answer.rest.length === 0 && answer.head.body === 0) this.#links.giveBack(link);
        else link.socket.destroy();
        this.#links.trust(link.peer);
        this.#tell(new Map(asked.map((each, at) => [each, fates[at] ?? 'passed'])));
      }),
    );
  }

  #stopAtEnd(stop: () => void): void {
    if (this.#isEnded) stop();
    else this.#stops.push(stop);
  }

  #tell(fates: ReadonlyMap<PeerLink, Fate>): void {
    this.#end();
    for (const [link, item] of this.items) item.onFate(fates.get(link) ?? null);
  }

  /** Steers requests away from the peer. Repeats the inquiry on a new connection, in case the pooled one is dead. */
  #onDoubt(): void {
    this.isDoubtful = true;
    const [first] = this.items.values();
    if (first !== undefined) this.#links.avoid(first.target);
    for (const item of this.items.values()) item.onDoubt();
    if (!this.#isEnded) this.#ask(false);
  }

  #onSilence(): void {
    if (this.#isEnded) return;
    this.#end();
    const [first] = this.items.values();
    if (first === undefined) return;
    if (!this.#isCut) this.#links.forgetWay(this.#link);
    this.#links.avoid(first.target);
    for (const item of this.items.values()) item.onSilence();
  }

  #end(): void {
    this.#isEnded = true;
    this.#onEnd(this);
    for (const stop of this.#stops) stop();
  }
}

/** Time allowed for an inquiry, as a multiple of the link's dial time. The inquiry may need a new connection. */
const DIALS_PER_ANSWER = 3;

/** A timer this late means that our own process stalled, so pending input must be read first. */
const LATE_MS = 100;

/** A timer that does not mistake a local stall for a silent peer. Returns a cancel function. */
function patientTimer(ms: number, onTime: () => void): () => void {
  let timer: NodeJS.Timeout;
  const start = (waitMs: number): void => {
    const dueAt = performance.now() + waitMs;
    timer = setTimeout(() => {
      if (performance.now() - dueAt > LATE_MS) start(LATE_MS);
      else onTime();
    }, waitMs);
  };
  start(ms);
  return () => clearTimeout(timer);
}
