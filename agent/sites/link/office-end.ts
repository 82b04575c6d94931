import { setImmediate as nextTurn } from 'node:timers/promises';
import { officeAddresses } from '../../../src/api/sites/office-addresses.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { AuthorLogs } from '../../../src/ledger/author-logs.ts';
import { digest } from '../../../src/ledger/codec.ts';
import { findLink } from '../../../src/ledger/sites/links.ts';
import { ADDRESSES_MAX } from '../../../src/ledger/sites/site-bodies.ts';
import type { Link, OrderStamp } from '../../../src/ledger/sites/site-types.ts';
import type { View } from '../../../src/ledger/view.ts';
import { ADDRESSES, HELD, ORDER, PACKED_ORDER_MAX, REPORT } from '../../../src/sites/link/messages.ts';
import { planOrder } from '../../../src/sites/link/plan-order.ts';
import { UNTIL_STUCK, type KeptChore } from '../../lib/chores/chore-types.ts';
import { pause } from '../../lib/waiting/pause.ts';
import { unlessAborted } from '../../lib/waiting/unless-aborted.ts';
import type { End, LinkParts, Session } from './link-parts.ts';
import type { Notebook } from './notebook.ts';
import { ORDER_BYTES_MAX, pack, REPORT_BYTES_MAX, unpack } from './packing.ts';
import { rateLimit } from './rate-limits.ts';
import { answering, askOver } from './requests.ts';
import { restoreOrdered } from '../../../src/data/backup-sites/office-schedule.ts';
import { isFarBehind } from '../../../src/sites/link/is-far-behind.ts';
import { BASE_PART } from '../../../src/api/sites/base-part.ts';
import { APPS_PART } from '../../../src/sites/apps/apps-part.ts';
import { STACK_PART } from '../../../src/sites/stacks/stack-part.ts';

/** A site that is far behind takes a missing part for no news. Its upgrade, backups and logs go on. */
const WITHHELD_PARTS: ReadonlySet<string> = new Set([APPS_PART.name, STACK_PART.name]);
const LOOK_MS = 3_000;
const REST_MS_MIN = 100;
/** After each round, rest this many times as long as it took. */
const REST_FACTOR = 5;
/** A host that still lacks the basis of a site's order after this time lets the site try another. */
const AHEAD_MS_MAX = 60_000;

type Visitor = Session & {
  /** Undefined until the site has said. */
  held?: OrderStamp | null;
  /** The view that `held` was last compared with. */
  settled: View | null;
  /** The hosts' addresses, and the one that an admin gave, as the site last got them. */
  toldAddresses: string | null;
  toldGiven?: string;
  aheadSince: number | null;
  report: string | null;
  /** From a round until `update` succeeds. Further rounds pass it by, and so do not shorten its back-off. */
  needsUpdate: boolean;
  readonly update: KeptChore & AsyncDisposable;
};

/** Keeps the orders of the sites that are connected to this host up to date, and takes their reports. */
export class OfficeEnd {
  readonly #parts: LinkParts;
  readonly #notebook: Notebook;
  readonly #visitors = new Set<Visitor>();
  readonly #rounds: KeptChore;
  readonly #limitReports = rateLimit('reports', { burst: 200, msEach: 20_000 });
  readonly #limitStamps = rateLimit('confirmations', { burst: 200, msEach: 10_000 });
  #isSplit = false;
  #addresses: readonly string[] = [];
  /** The time spent on making orders in this round. */
  #workMs = 0;

  constructor(parts: LinkParts, notebook: Notebook) {
    this.#parts = parts;
    this.#notebook = notebook;
    this.#rounds = parts.chores.keep({
      name: 'find the sites that need an order',
      isDue: () => this.#visitors.size > 0,
      everyMs: LOOK_MS,
      withinMs: UNTIL_STUCK,
      run: (signal) => this.#round(signal),
    });
  }

  wake(): void {
    this.#rounds.wake();
  }

  begin(session: Session): End {
    const { site, connection } = session;
    const visitor: Visitor = {
      ...session,
      settled: null,
      toldAddresses: null,
      aheadSince: null,
      report: null,
      needsUpdate: false,
      update: this.#parts.chores.keep({
        name: 'send an order',
        work: { kind: 'order', key: `order/${site}` },
        isDue: () => visitor.needsUpdate,
        retry: { firstMs: 1_000, maxMs: 600_000 },
        withinMs: UNTIL_STUCK,
        run: () => this.#update(visitor),
      }),
    };
    this.#visitors.add(visitor);
    connection.closed.addEventListener('abort', () => {
      this.#visitors.delete(visitor);
      void visitor.update[Symbol.asyncDispose]();
    });
    const services = [
      answering(HELD, (held) => {
        this.#limitStamps(site);
        this.#takeHeld(visitor, held);
        return null;
      }),
      answering(REPORT, (packed) => {
        this.#limitReports(site);
        unpack(packed, REPORT_BYTES_MAX);
        visitor.report = packed;
        if (visitor.held === null) this.#takeHeld(visitor, null);
        this.#note(visitor);
        // The release that a site runs decides whether its order has a window.
        visitor.settled = null;
        this.wake();
        return null;
      }),
    ];
    return { services, onHeard: () => this.#note(visitor) };
  }

  #note({ site, ownKey, held, aheadSince, report, speaker, hasTwin }: Visitor): void {
    const ahead = aheadSince !== null && held != null && { aheadAt: held.number };
    const identity = speaker && { cluster: speaker.cluster, ...(hasTwin() && { hasTwin: true }) };
    this.#notebook.write(site, 'seen', { lastAt: Date.now(), knownKey: ownKey, ...ahead, ...identity });
    if (report !== null && this.#notebook.note(site).report?.packed !== report)
      this.#notebook.write(site, 'report', { packed: report });
  }

  #takeHeld(visitor: Visitor, held: OrderStamp | null): void {
    if ((held?.number ?? 0) >= (visitor.held?.number ?? 0)) visitor.held = held;
    visitor.settled = null;
    this.wake();
  }

  async #round(signal: AbortSignal): Promise<void> {
    const { localPeer } = this.#parts;
    this.#addresses = officeAddresses(localPeer.view(), localPeer.peers());
    const told = this.#addresses.join();
    this.#isSplit = localPeer.peers().some(({ verdict }) => verdict !== 'alive');
    this.#workMs = 0;
    for (const visitor of this.#visitors) {
      const now = performance.now();
      if (this.#isSplit && now - (visitor.aheadSince ?? now) > AHEAD_MS_MAX) visitor.connection.close();
      if (visitor.held === undefined || visitor.needsUpdate) continue;
      if (visitor.settled === localPeer.view() && visitor.toldAddresses === told) continue;
      visitor.needsUpdate = true;
      visitor.update.wake();
      await nextTurn();
    }
    await pause(Math.max(REST_MS_MIN, REST_FACTOR * this.#workMs), signal);
  }

  async #update(visitor: Visitor): Promise<void> {
    const { localPeer, authorLogs } = this.#parts;
    const [view, logs, began] = [localPeer.view(), authorLogs(), performance.now()];
    const link = findLink(view, visitor.site);
    if (link === undefined || logs === null) {
      Object.assign(visitor, { settled: null, needsUpdate: false });
      return;
    }
    visitor.settled = view;
    // A site must learn new addresses even while its order cannot be made.
    const sending = [
      this.#sendOrder(visitor, link, logs),
      this.#sendAddresses(visitor, link, this.#addresses),
    ];
    this.#workMs += performance.now() - began;
    for (const each of await Promise.allSettled(sending)) if (each.status === 'rejected') throw each.reason;
    visitor.needsUpdate = false;
    if (visitor.settled !== localPeer.view()) this.wake();
  }

  async #sendAddresses(visitor: Visitor, link: Link, addresses: readonly string[]): Promise<void> {
    const isTold = visitor.toldAddresses === addresses.join() && visitor.toldGiven === link.addresses.join();
    if (link.dialler === 'site' && !isTold) {
      const all = new Set([...link.addresses, ...addresses]);
      await askOver(visitor.connection, ADDRESSES, [...all].slice(0, ADDRESSES_MAX));
    }
    visitor.toldAddresses = addresses.join();
    visitor.toldGiven = link.addresses.join();
  }

  async #sendOrder(visitor: Visitor, link: Link, logs: AuthorLogs): Promise<void> {
    const { held = null, connection } = visitor;
    const { siteLinks } = this.#parts;
    // Only the report shows whether the site is new enough to load its backup. Otherwise it would open empty.
    if (held === null && restoreOrdered(link) === 'must' && visitor.report === null) return;
    const isBehind = isFarBehind(siteLinks.reportOf(link.id, BASE_PART));
    const makers = siteLinks.orderMakers.filter(
      ({ part }) => part.purposes.includes(link.purpose) && !(isBehind && WITHHELD_PARTS.has(part.name)),
    );
    const json = JSON.stringify(Object.fromEntries(makers.map(({ part, make }) => [part.name, make(link)])));
    const hash = digest(json);
    const plan = planOrder(link, hash, logs, held, this.#isSplit);
    if ((plan.tag === 'ahead') !== (visitor.aheadSince !== null)) {
      visitor.aheadSince = plan.tag === 'ahead' ? performance.now() : null;
      this.#note(visitor);
    }
    if (plan.tag !== 'send') return;
    const packed = pack(json);
    if (packed.length > PACKED_ORDER_MAX || Buffer.byteLength(json) > ORDER_BYTES_MAX)
      throw new PlatformError(
        'too_large',
        "The config vars and files of the site's apps are too large for one order",
      );
    // An order must not rest on ops that a crash could lose.
    await unlessAborted(this.#parts.stored(), connection.closed);
    const taken = await askOver(connection, ORDER, { follows: held?.number ?? 0, stamp: plan.stamp, packed });
    this.#takeHeld(visitor, taken);
    if (taken?.hash !== hash || taken.number !== plan.stamp.number)
      throw new PlatformError('conflict', 'The site has kept another order');
  }
}
