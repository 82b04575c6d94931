import { PlatformError } from '../../../src/errors.ts';
import type { Work } from '../../../src/interfaces/setbacks.ts';
import { findLink, mustFindLink } from '../../../src/ledger/sites/links.ts';
import { ADDRESSES_MAX } from '../../../src/ledger/sites/site-bodies.ts';
import type { Link, OrderStamp, PublicKey, SiteId } from '../../../src/ledger/sites/site-types.ts';
import { Allowance, type Rate } from '../../../src/sites/link/costs.ts';
import {
  ADDRESSES,
  HELD,
  INTRODUCE,
  ORDER,
  PACKED_REPORT_MAX,
  REPORT,
  SPEAKERS,
  SPEAKERS_MAX,
  type Speaker,
} from '../../../src/sites/link/messages.ts';
import { BY_KITH } from '../../lib/by-kith.ts';
import { UNTIL_STUCK } from '../../lib/chores/chore-types.ts';
import { within } from '../../lib/waiting/within.ts';
import type { End, LinkParts, Session } from './link-parts.ts';
import type { Notebook } from './notebook.ts';
import { pack, REPORT_BYTES_MAX, unpack } from './packing.ts';
import { rateLimit } from './rate-limits.ts';
import { answering, askOver } from './requests.ts';
import { ORDER_SEAL } from './site-links.ts';
import { takesSeveralBoxes } from '../../../src/sites/link/judge-greeting.ts';
import { ORDER_LIMITS } from '../../../src/sites/link/order-limits.ts';
import { remembered } from '../../../src/lib/collections/remembered.ts';
import { OFFICE_BACKUP_PART } from '../../../src/api/sites/office-backup.ts';
import { awaitsRestore } from '../../../src/data/backup-sites/office-schedule.ts';
import { speakerOf } from '../../../src/sites/link/speakers.ts';
import { HOUR_MS } from '../../../src/durations.ts';

/** Parts of a report, such as a restore's progress, change without an announcement. */
const LOOK_MS = 2_000;
const FIRST_ORDER_MS = 15_000;
const PART_MS = 20_000;
const PIECE_LENGTH = 128 * 1024;
/** What an op needs besides its body. */
const OP_BYTES = 500;
const INVITE_MS = 2 * 3_600_000;

/** Stores the office's orders, and sends it reports. */
export class SiteEnd {
  readonly #parts: LinkParts;
  readonly #notebook: Notebook;
  readonly #limitOrders = remembered((rate: Rate) => rateLimit('orders', rate));
  readonly #limitAddresses = rateLimit('new addresses', { burst: 50, msEach: HOUR_MS });
  readonly #limitBoxes = rateLimit('new boxes', { burst: 50, msEach: HOUR_MS });
  /** A box that cannot reach this host asks again and again, and each invite is an op. */
  readonly #invites = new Map<PublicKey, string>();

  constructor(parts: LinkParts, notebook: Notebook) {
    this.#parts = parts;
    this.#notebook = notebook;
  }

  begin(session: Session): End {
    const { site, ownKey } = session;
    this.#keepReporting(session);
    return {
      services: [
        answering(ORDER, ({ follows, stamp, packed }) => this.#store(site, follows, stamp, packed)),
        answering(ADDRESSES, (addresses) => this.#learn(site, addresses)),
        answering(INTRODUCE, (box) => this.#invite(site, box)),
        answering(SPEAKERS, () => this.#speakers(session.connection.closed)),
      ],
      onHeard: () => this.#notebook.write(site, 'seen', { lastAt: Date.now(), knownKey: ownKey }),
    };
  }

  async #speakers(signal: AbortSignal): Promise<Speaker[]> {
    const { localPeer } = this.#parts;
    return (await localPeer.catchUp(signal))
      .flatMap(({ peer, verdict, facts }) =>
        verdict === 'alive' && facts !== null ? speakerOf(localPeer.view().cluster, peer, facts.run) : [],
      )
      .slice(0, SPEAKERS_MAX);
  }

  async #store(site: SiteId, follows: number, stamp: OrderStamp, packed: string): Promise<OrderStamp | null> {
    const { localPeer } = this.#parts;
    const { bytesMax, rate } = ORDER_LIMITS[mustFindLink(localPeer.view(), site).purpose];
    this.#limitOrders(rate)(site, OP_BYTES + packed.length + JSON.stringify(stamp).length);
    unpack(packed, bytesMax);
    const pieces = Array.from({ length: Math.ceil(packed.length / PIECE_LENGTH) }, (_, at) =>
      localPeer.seal('cluster', ORDER_SEAL, packed.slice(at * PIECE_LENGTH, (at + 1) * PIECE_LENGTH)),
    );
    await localPeer.command({ type: 'site.order', site, follows, order: { ...stamp, pieces } }, BY_KITH);
    return stampOf(mustFindLink(localPeer.view(), site));
  }

  /** Known addresses stay while there is room, because the office's list lacks the hosts that are off. */
  async #learn(site: SiteId, told: readonly string[]): Promise<null> {
    const { localPeer } = this.#parts;
    const known = mustFindLink(localPeer.view(), site).addresses;
    if (told.every((address) => known.includes(address))) return null;
    this.#limitAddresses(site);
    const addresses = [...new Set([...told, ...known])].slice(0, ADDRESSES_MAX);
    await localPeer.command({ type: 'site.set', site, fields: { addresses } }, BY_KITH);
    return null;
  }

  async #invite(site: SiteId, box: PublicKey): Promise<string> {
    if (!takesSeveralBoxes(mustFindLink(this.#parts.localPeer.view(), site)))
      throw new PlatformError('forbidden', 'The office cannot add boxes to this site');
    const { localPeer, siteLinks, closing } = this.#parts;
    // Only a cluster of one host can restore, and the first order says whether it must.
    const hasOrder = await localPeer.when(() => findLink(localPeer.view(), site)?.order !== null, {
      withinMs: FIRST_ORDER_MS,
      signal: closing,
    });
    if (!hasOrder) throw new PlatformError('unavailable', 'The site is waiting for its first order');
    if (awaitsRestore(localPeer.view(), site, siteLinks.orderOf(site, OFFICE_BACKUP_PART)))
      throw new PlatformError('unavailable', 'The site must restore its backup first');
    const known = this.#invites.get(box);
    if (known !== undefined) return known;
    this.#limitBoxes(site);
    const token = await this.#parts.localPeer.invite(BY_KITH, INVITE_MS);
    this.#invites.set(box, token);
    setTimeout(() => this.#invites.delete(box), INVITE_MS / 2).unref();
    return token;
  }

  #keepReporting({ site, connection }: Session): void {
    const { localPeer, siteLinks, setbacks } = this.#parts;
    // A report that never stops changing then costs about 20 MB a month.
    const allowance = new Allowance({ burst: 120, msEach: 180_000 });
    const parts: Record<string, unknown> = {};
    let sent: { readonly order?: Link['order']; readonly json?: string } = {};
    const { name } = mustFindLink(localPeer.view(), site);
    const reporting = this.#parts.chores.keep({
      name: `send the report of "${name}" to its office`,
      everyMs: LOOK_MS,
      retry: { firstMs: LOOK_MS, maxMs: 300_000 },
      withinMs: UNTIL_STUCK,
      run: async () => {
        const link = findLink(localPeer.view(), site);
        if (link === undefined) return;
        if (link.order !== sent.order) await askOver(connection, HELD, stampOf(link));
        sent = { ...sent, order: link.order };
        await this.#refresh(link, parts);
        const json = JSON.stringify(parts);
        if (json !== sent.json && allowance.admits(performance.now())) {
          await askOver(connection, REPORT, packReport(json));
          sent = { ...sent, json };
        }
      },
    });
    const end = async (): Promise<void> => {
      await reporting[Symbol.asyncDispose]();
      for (const { part } of siteLinks.reportMakers) setbacks.succeeded(making(part.name));
    };
    connection.closed.addEventListener('abort', () => void end());
  }

  /** A part that fails keeps its last value, so that the others still reach the office. */
  async #refresh(link: Link, parts: Record<string, unknown>): Promise<void> {
    const { siteLinks, setbacks } = this.#parts;
    for (const { part, make } of siteLinks.reportMakers) {
      if (!part.purposes.includes(link.purpose)) continue;
      const work = making(part.name);
      try {
        const made = await within(Promise.resolve(make(link)), PART_MS, () => new Error('It took too long'));
        part.report.parse(made);
        parts[part.name] = made;
        setbacks.succeeded(work);
      } catch (error) {
        setbacks.failed(work, error);
      }
    }
  }
}

function making(part: string): Work {
  return { kind: 'task', key: `make the report on ${part}` };
}

function stampOf({ order }: Link): OrderStamp | null {
  return order && { number: order.number, hash: order.hash, basis: order.basis };
}

function packReport(json: string): string {
  const packed = pack(json);
  if (packed.length <= PACKED_REPORT_MAX && Buffer.byteLength(json) <= REPORT_BYTES_MAX) return packed;
  throw new PlatformError('too_large', 'The report is larger than the office accepts');
}
