import { nextTick, parseSchedule } from '../../dynos/schedule/schedule.ts';
import { backupRunsOf } from '../../ledger/backups/backup-duties.ts';
import type { BackupSchedule, BackupSubject } from '../../ledger/backups/backup-types.ts';
import { backupChoice, schedulesOf } from '../../ledger/protection/opt-outs.ts';
import { policyOf } from '../../ledger/protection/policy.ts';
import { writerOf } from '../../ledger/volumes/holders.ts';
import type { OwnedVolume } from '../../ledger/volumes/tied-volumes.ts';
import type { Scene } from '../survival/app-losses.ts';
import { flawOf, isBroken } from './copy-flaws.ts';
import { holdingsOf, type Holding } from './holdings.ts';
import { diesWithHost, mediumOfCopy } from '../../ledger/backups/media.ts';
import { DAY_MS } from '../../durations.ts';

/** The policy schedules backups of new data once it is in use, or after ten minutes. */
const NEW_MS = 11 * 60_000;

/** The data for which no schedule has made a sound backup that may outlive its disk. */
export function uncoveredData(scene: Scene): readonly Holding[] {
  return holdingsOf(scene).filter((holding) => {
    const { store, copies } = holding;
    if (store === null || isDispensable(scene, store)) return false;
    return !copies.some((copy) => {
      if (copy.kind !== 'scheduled') return false;
      const isOnHost = copy.location.type === 'peer' || diesWithHost(mediumOfCopy(copy));
      if (isOnHost && copy.peer === writerOf(store.volume)) return false;
      const flaw = flawOf(scene, holding, copy);
      return flaw !== 'unrenewed' && !isBroken(flaw);
    });
  });
}

/** Whether Kith is about to cover the data by itself. False once the first attempt has failed. */
export function awaitsFirstBackup({ view, now }: Scene, { app, addon, store }: Holding): boolean {
  if (store === null) return false;
  const { volume } = store;
  const subjects: BackupSubject[] = [{ type: 'volume', app: store.app.id, name: volume.name }];
  if (addon !== null) subjects.push({ type: 'database', app: app.id, addon: addon.id });
  const own = subjects.flatMap((subject) => schedulesOf(view, subject));
  const { createdAt } = addon ?? volume;
  const isNew = Math.abs(now - createdAt) < NEW_MS;
  if (isNew && own.length === 0 && policyOf(view).hasBackups) return true;
  const hasFailed = own.some(({ id }) => backupRunsOf(view, id)[0]?.error != null);
  return [...own, ...schedulesOf(view, { type: 'cluster' })].some((schedule) => {
    const { id, subject, isEnded, target, cron, zone, without = [] } = schedule;
    if (isEnded || (target.type === 'peer' && target.peer === writerOf(volume))) return false;
    if (without.some((each) => each.app === store.app.id && each.name === volume.name)) return false;
    const [last] = backupRunsOf(view, id);
    if (last === undefined) return true;
    if (last.missing !== undefined) return false;
    if (last.peer === writerOf(volume) && diesWithHost(last.medium)) return false;
    // On a lone host, only the next backup of the cluster covers new data.
    if (subject.type !== 'cluster' || hasFailed || last.error !== null || last.at >= createdAt) return false;
    return Math.abs((nextTick(parseSchedule(cron, zone), last.at) ?? Infinity) - now) <= DAY_MS;
  });
}

/** The schedule of the cluster whose next backup will be the first to take this data off its host. */
export function awaitedSchedule(scene: Scene, holding: Holding): BackupSchedule | undefined {
  const { store } = holding;
  if (!awaitsFirstBackup(scene, holding)) return undefined;
  return schedulesOf(scene.view, { type: 'cluster' }).find(({ id, isEnded, target, without = [] }) => {
    const [last] = backupRunsOf(scene.view, id);
    const isLeftOut = without.some(({ app, name }) => app === store?.app.id && name === store.volume.name);
    return (
      !isEnded &&
      !isLeftOut &&
      target.type !== 'peer' &&
      last?.error == null &&
      last?.missing === undefined &&
      !diesWithHost(last?.medium)
    );
  });
}

/** A cache declines backups from the start. A schedule that ended later says less, because a restore ends them all. */
export function isDispensable({ view }: Pick<Scene, 'view'>, { app, volume }: OwnedVolume): boolean {
  if (volume.isSilenced === true) return true;
  const subject = { type: 'volume', app: app.id, name: volume.name } as const;
  return (
    backupChoice(view, subject) === 'off' &&
    schedulesOf(view, subject).every(({ id }) => backupRunsOf(view, id).length === 0)
  );
}
