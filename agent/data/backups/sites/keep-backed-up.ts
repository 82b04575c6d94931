/*
 * A site for apps backs up to its office with an ordinary schedule of the cluster, and the office acts as its backup site.
 *
 * A replacement restores that backup before it creates any app or admits another box. The restore switches ledgers in one
 * step, so after a kill it either starts again or only loads the databases. Until it has restored, or an admin has let it
 * open empty, a replacement has no schedule, and so writes nothing that could be taken for the newest backup.
 */
import { hash } from 'node:crypto';
import { z } from 'zod';
import { type BackupOrder, OFFICE_BACKUP_PART } from '../../../../src/api/sites/office-backup.ts';
import type { BackOff } from '../../../../src/back-off.ts';
import { newestOfEachCluster } from '../../../../src/data/backups/backup-names.ts';
import { explain, PlatformError } from '../../../../src/errors.ts';
import { BACKUP_SECRETS, type Backups } from '../../../../src/interfaces/backups.ts';
import { activeBackupSchedules } from '../../../../src/ledger/backups/backup-duties.ts';
import { isOfficeTarget, officeTarget } from '../../../../src/ledger/backups/backup-sites.ts';
import type { BackupSchedule } from '../../../../src/ledger/backups/backup-types.ts';
import { repositoryName } from '../../../../src/ledger/backups/schedule-names.ts';
import type { Duty } from '../../../../src/ledger/duty.ts';
import { findLink } from '../../../../src/ledger/sites/links.ts';
import type { SiteId } from '../../../../src/ledger/sites/site-types.ts';
import { localAppsOf } from '../../../../src/ledger/ordered-apps/local-app.ts';
import { fallsShort, knownArchives, shortfallOf } from '../../../../src/data/backup-sites/newest-backup.ts';
import {
  awaitsRestore,
  officeSchedule,
  officeScheduleId,
  outlineOf,
} from '../../../../src/data/backup-sites/office-schedule.ts';
import { BY_KITH } from '../../../lib/by-kith.ts';
import { UNTIL_STUCK } from '../../../lib/chores/chore-types.ts';
import type { Chores } from '../../../lib/chores/chores.ts';
import { pause } from '../../../lib/waiting/pause.ts';
import { unlessAborted } from '../../../lib/waiting/unless-aborted.ts';
import type { BackupParts } from '../parts.ts';
import { progressOf } from './office-backups.ts';
import { SiteClient } from './site-client.ts';

type Parts = Pick<BackupParts, 'localPeer' | 'siteLinks' | 'log'> & {
  readonly chores: Chores;
  readonly backups: Backups;
};

const LOOK_MS = 5_000;
/** Changes that come together share one backup. */
const SETTLE_MS = 15_000;
const RESTART_MS = 60_000;
/** An attempt to restore may download a lot. */
const RETRY: BackOff = { firstMs: 5_000, maxMs: 3_600_000 };
const SOURCE = 'office';

/** Works on an `orders` duty, and starts `followOrders` once the site may open. */
export async function keepBackedUp(
  parts: Parts,
  { key }: Duty,
  signal: AbortSignal,
  followOrders: () => Promise<void>,
): Promise<void> {
  const { localPeer, siteLinks } = parts;
  const site = key.slice(key.indexOf('/') + 1);
  const [keeper, progress] = [new Keeper(parts, site), progressOf(siteLinks)];
  try {
    await using _ = parts.chores.keep({
      name: 'use the backups at the office',
      watch: () => [findLink(localPeer.view(), site)?.orderNumber, siteLinks.contact(site).isConnected],
      everyMs: LOOK_MS,
      retry: RETRY,
      withinMs: UNTIL_STUCK,
      run: async (ended) => {
        try {
          await unlessAborted(keeper.step(ended), ended);
          progress.failure = null;
        } catch (error) {
          progress.failure = explain(error);
          throw error;
        }
      },
    });
    await unlessAborted(keeper.opened.promise, signal);
    await followOrders();
  } finally {
    progress.failure = null;
  }
}

class Keeper {
  readonly opened = Promise.withResolvers<void>();
  readonly #parts: Parts;
  readonly #site: SiteId;
  #outline: string;
  #isLoaded = false;

  constructor(parts: Parts, site: SiteId) {
    this.#parts = parts;
    this.#site = site;
    this.#outline = outlineOf(parts.localPeer.view());
  }

  async step(signal: AbortSignal): Promise<void> {
    const { localPeer, siteLinks } = this.#parts;
    const site = this.#site;
    if (findLink(localPeer.view(), site)?.order == null) return;
    const order = siteLinks.orderOf(site, OFFICE_BACKUP_PART);
    if (order != null && awaitsRestore(localPeer.view(), site, order)) {
      // Apps that already run must still get their releases.
      if (localAppsOf(localPeer.view(), { id: site }).length > 0) this.opened.resolve();
      if (await this.#restore(order, signal)) return pause(RESTART_MS, signal);
      await this.#write({ ...this.#scheduleFor(order), isEnded: true });
    }
    await this.#load().finally(this.opened.resolve);
    const wanted = order?.isOn === true && localPeer.view().names.size > 0 ? order : null;
    for (const each of activeBackupSchedules(localPeer.view()))
      if (isOfficeTarget(each.target) && (wanted === null || each.id !== officeScheduleId(site)))
        await this.#write({ ...each, isEnded: true });
    if (wanted === null) return;
    await new SiteClient(this.#parts, officeTarget(site).name, signal).mustNotDisplace();
    await this.#recordShortfall(wanted);
    await this.#schedule(wanted);
  }

  /** Records the missing backup as a failed one, so that every box of the site can report it. */
  async #recordShortfall(order: BackupOrder): Promise<void> {
    const { localPeer } = this.#parts;
    const [view, at, schedule] = [localPeer.view(), order.backupAt, officeScheduleId(this.#site)];
    const error = shortfallOf(newestOfEachCluster(knownArchives(view))[0] ?? '', order);
    if (at === undefined || error === null || view.backups.runs.some((run) => run.at === at)) return;
    const outcome = { schedule, attempts: 1, peer: localPeer.self, at, file: null, error };
    await localPeer.command({ type: 'backup.run', outcome }, BY_KITH);
  }

  /** False if there is nothing to restore. Otherwise the agent restarts. */
  async #restore(order: BackupOrder, ended: AbortSignal): Promise<boolean> {
    const { restore, passphrase } = order;
    const unwanted = new AbortController();
    using _ = this.#parts.siteLinks.onChange(() => {
      if (this.#parts.siteLinks.orderOf(this.#site, OFFICE_BACKUP_PART)?.restore === 'no')
        unwanted.abort(new PlatformError('conflict', 'The office has cancelled the restore'));
    });
    const signal = AbortSignal.any([ended, unwanted.signal]);
    const target = officeTarget(this.#site);
    const office = new SiteClient(this.#parts, target.name, signal);
    const names = [...(await office.names()).keys()];
    // The former boxes are locked out, and what they left would hold up restic for half an hour.
    for (const repository of names.filter((name) => name.endsWith('.restic')))
      for (const { name } of await office.list(repository, 'locks'))
        await office.remove(`${repository}/locks/${name}`);
    // `may` rests on the former box's word, so look among its deletions too.
    const isMissing = newestOfEachCluster(names).length === 0 || fallsShort(names, order);
    if (isMissing && (await office.ask({ do: 'undelete' }, z.int())) > 0)
      names.push(...(await office.names()).keys());
    const [name] = newestOfEachCluster(names);
    if (name === undefined && restore === 'may') return false;
    if (name === undefined)
      throw new PlatformError('not_found', "The office no longer has this site's backups");
    try {
      // Without a name, each volume would come from the backup whose box had the latest clock.
      const choices = { name, isRehearsal: false, isPartial: false, signal: unwanted.signal };
      await this.#parts.backups.restoreCluster({
        ...choices,
        passphrase,
        source: SOURCE,
        file: null,
        target,
      });
    } catch (error) {
      signal.throwIfAborted();
      // A thief may have deleted files before the box was replaced. The next attempt finds them again.
      await office
        .ask({ do: 'undelete' }, z.int())
        .catch((err: unknown) => this.#parts.log.info({ err }, 'cannot get deleted backups back'));
      throw new PlatformError('unavailable', `${name}: ${explain(error)}`);
    }
    return true;
  }

  async #load(): Promise<void> {
    if (this.#isLoaded) return;
    const progress = progressOf(this.#parts.siteLinks);
    progress.isLoading = true;
    await this.#parts.backups.finishRestore(SOURCE);
    progress.isLoading = false;
    this.#isLoaded = true;
  }

  async #schedule(order: BackupOrder): Promise<void> {
    const { localPeer, backups } = this.#parts;
    const [before, schedule] = [officeSchedule(localPeer.view(), this.#site), this.#scheduleFor(order)];
    const outline = outlineOf(localPeer.view());
    const fields = ['cron', 'zone', 'keep', 'repository', 'isEnded'] as const;
    if (outline === this.#outline && fields.every((field) => before?.[field] === schedule[field])) return;
    if (before?.isEnded !== false) {
      // An archive would stop the apps, and send everything each time.
      const obstacle = await backups.whyNoRestic(schedule);
      if (obstacle !== null) throw new PlatformError('unavailable', obstacle);
    }
    await this.#write({ ...schedule, firstAt: Date.now() + SETTLE_MS });
    this.#outline = outline;
  }

  #scheduleFor({ cron, zone, keep, passphrase }: BackupOrder): BackupSchedule {
    const { localPeer } = this.#parts;
    const [view, subject] = [localPeer.view(), { type: 'cluster' } as const];
    return {
      id: officeScheduleId(this.#site),
      subject,
      target: officeTarget(this.#site),
      cron,
      zone,
      keep,
      passphrase: localPeer.seal('cluster', BACKUP_SECRETS.passphrase, passphrase),
      // A restored site continues its repository. One that opened empty never prunes the former one.
      repository: repositoryName(view, subject, hash('sha256', `${view.cluster} ${passphrase}`).slice(0, 6)),
      isEnded: false,
    };
  }

  async #write(schedule: BackupSchedule): Promise<void> {
    await this.#parts.localPeer.command({ type: 'backup.schedule', schedule }, BY_KITH);
  }
}
