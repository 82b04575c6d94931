import { Readable } from 'node:stream';
import { explain, PlatformError } from '../../../../src/errors.ts';
import { backupLinks, folderOfLink, writerOfFolder } from '../../../../src/ledger/backups/backup-sites.ts';
import { isRehearsal } from '../../../../src/ledger/settings/standing.ts';
import type { SiteId, SiteLink } from '../../../../src/ledger/sites/site-types.ts';
import { FAULT_LENGTH_MAX, USAGE_PART, usageShape } from '../../../../src/api/sites/usage-part.ts';
import type { UsageReport } from '../../../../src/data/backup-sites/usage-types.ts';
import type { Chores } from '../../../lib/chores/chores.ts';
import { within } from '../../../lib/waiting/within.ts';
import type { BackupParts } from '../parts.ts';
import {
  answerExchange,
  FILE_SERVICE,
  type FileRequest,
  PIECE_MS,
  OFFICE_FILE_SERVICE,
} from './file-service.ts';
import { type FolderParts, OfficeFolders } from './office-folders.ts';
import { policyOf } from '../../../../src/ledger/protection/policy.ts';
import { linksOf } from '../../../../src/ledger/sites/links.ts';
import { receivePaced } from './paced-body.ts';
import { HOUR_MS } from '../../../../src/durations.ts';

// Data is confirmed only once it is on the disk, so a power cut damages no finished backup. A missing folder fails the
// backup, so that an empty mount point is never filled.

/** An idle site notices a missing disk within this time. */
const MEASURE_MS = 5 * 60_000;
/** For each office. A request holds one piece in memory. */
const REQUESTS_MAX = 16;
const READS: readonly FileRequest['do'][] = ['usage', 'names', 'list', 'size', 'read'];

type Parts = FolderParts & Pick<BackupParts, 'siteLinks'> & { readonly chores: Chores };
type Office = { requests: number; report: UsageReport; measureAt: number; isMeasuring: boolean };

/** This cluster as the backup site of others: of its offices for backups, and of its own sites for apps. */
export class BackupSite {
  readonly #parts: Parts;
  readonly #folders: OfficeFolders;
  readonly #offices = new Map<SiteId, Office>();
  /** Why an office's latest write failed. A read-only or failing disk can still be measured. */
  readonly #writeFaults = new Map<SiteId, string>();

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#folders = new OfficeFolders(parts);
  }

  serve(): void {
    const { siteLinks, chores } = this.#parts;
    this.#folders.serve();
    siteLinks.reportWith(USAGE_PART, (link) => this.#report(link));
    for (const service of [FILE_SERVICE, OFFICE_FILE_SERVICE])
      siteLinks.serve(service, (asked, link, signal) =>
        Promise.resolve({
          reply: null,
          stream: async (channel) => {
            const office = this.#office(link);
            // This resets the channel, and the office repeats its request.
            if (office.requests >= REQUESTS_MAX)
              throw new PlatformError('rate_limit', 'Too many requests at once');
            office.requests += 1;
            try {
              const isPaced = service === OFFICE_FILE_SERVICE && asked.do === 'write';
              const input = isPaced ? Readable.from(await receivePaced(channel, asked.bytes)) : channel;
              await answerExchange(input, channel, asked, (body) =>
                this.#answerAndNote(link, asked, body, signal),
              );
            } finally {
              office.requests -= 1;
              office.measureAt = 0;
            }
          },
        }),
      );
    chores.keepEach({
      name: 'count the hours of deleted backups',
      due: () => this.#expiringLinks().map(folderOfLink),
      workOf: (name) => `remove the deleted backups of "${name}"`,
      firstMs: HOUR_MS,
      everyMs: HOUR_MS,
      // A failed run may have counted its hour, so even with jitter no retry comes sooner.
      retry: { firstMs: 1.25 * HOUR_MS, maxMs: 1.25 * HOUR_MS },
      withinMs: HOUR_MS,
      run: async (name, signal) => {
        const folder = this.#folders.here(name);
        if (await folder.isHere()) await folder.passHour(signal);
      },
    });
  }

  async #answerAndNote(
    link: SiteLink,
    asked: FileRequest,
    body: Buffer,
    signal: AbortSignal,
  ): Promise<Buffer> {
    try {
      const answer = await this.#answer(link, asked, body, signal);
      if (asked.do === 'write') this.#writeFaults.delete(link.id);
      return answer;
    } catch (error) {
      const isFault = error instanceof PlatformError && error.code === 'unavailable' && !signal.aborted;
      if (asked.do === 'write' && isFault)
        this.#writeFaults.set(link.id, `Its last write failed: ${error.message}`.slice(0, FAULT_LENGTH_MAX));
      throw error;
    }
  }

  #answer(link: SiteLink, asked: FileRequest, body: Buffer, signal: AbortSignal): Promise<Buffer> {
    const folder = folderOfLink(link);
    if (link.purpose === 'apps') {
      if (policyOf(this.#parts.localPeer.view()).sites === undefined)
        throw new PlatformError('conflict', 'The office keeps no backups of its sites');
      return this.#folders.answer(folder, asked, body, signal);
    }
    const writer = writerOfFolder(this.#parts.localPeer.view(), folder);
    if (writer?.id === link.id || READS.includes(asked.do))
      return this.#folders.answer(folder, asked, body, signal);
    throw new PlatformError('conflict', `Another cluster already stores backups there as "${folder}"`, {
      hint: `Add the site under another name. If that cluster is gone, run \`kith sites:remove ${writer?.name ?? folder}\` on the box`,
    });
  }

  /** Never waits for the disk, which would hold up the rest of the report. */
  #report(link: SiteLink): UsageReport {
    const office = this.#office(link);
    if (!office.isMeasuring && performance.now() >= office.measureAt) void this.#measure(link, office);
    return { ...office.report, fault: office.report.fault ?? this.#writeFaults.get(link.id) ?? null };
  }

  async #measure(link: SiteLink, office: Office): Promise<void> {
    office.isMeasuring = true;
    office.measureAt = performance.now() + MEASURE_MS;
    try {
      const answer = this.#answer(link, { do: 'usage' }, Buffer.alloc(0), AbortSignal.timeout(PIECE_MS));
      const json = await within(answer, MEASURE_MS, () => new Error('Its disk is not responding'));
      const usage = usageShape.parse(JSON.parse(String(json)));
      // The free space of a shared disk changes all the time, and each change would be sent.
      office.report = { usage: { ...usage, roomBytes: Number(usage.roomBytes.toPrecision(2)) }, fault: null };
    } catch (error) {
      office.report = { usage: null, fault: explain(error).slice(0, FAULT_LENGTH_MAX) };
    } finally {
      office.isMeasuring = false;
    }
  }

  /** Nothing expires in a folder that has no link, so removing a site deletes nothing. */
  #expiringLinks(): readonly SiteLink[] {
    const view = this.#parts.localPeer.view();
    if (view.sites === undefined || isRehearsal(view)) return [];
    // A dead or stolen site's deletions wait for its replacement.
    const sites = linksOf(view).filter(
      ({ side, purpose, pin }) => side === 'office' && purpose === 'apps' && pin !== null,
    );
    return [...backupLinks(view, 'site'), ...(policyOf(view).sites === undefined ? [] : sites)];
  }

  #office({ id }: SiteLink): Office {
    const report = { usage: null, fault: null };
    const office = this.#offices.get(id) ?? { requests: 0, report, measureAt: 0, isMeasuring: false };
    this.#offices.set(id, office);
    return office;
  }
}
