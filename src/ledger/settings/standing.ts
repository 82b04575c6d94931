/*
 * A restored cluster has all the addresses and credentials of its original, which may still run.
 *
 *   rehearsal     holds back everything with which Kith would act for the original
 *   provisional   holds nothing back, but becomes a rehearsal if the original returns
 *   real          like any other cluster
 *
 * The ledger stores the first two as switches beside the settings.
 */
import { PlatformError } from '../../errors.ts';
import type { DutyKind } from '../area-types.ts';
import type { View } from '../view.ts';
import type { ClusterStanding } from './setting-types.ts';

/** After this time, an old host that someone switches on must not displace the restored cluster. */
const PROVISIONAL_MS = 7 * 24 * 3_600_000;
export const MAKE_REAL = '`kith cluster:set rehearsal=off`';
export const REHEARSAL_HINT = `To make it the real cluster, stop the original for good, then run ${MAKE_REAL}`;
export const HELD_BACK =
  'floating addresses, local names, certificate orders and DNS hooks, jobs, notifications, log drains, git hosts, links to sites, outside add-on providers, and writes to backup targets';
export const MAY_YIELD = 'It becomes a rehearsal if the original hosts return within a week of the restore';

export const ORIGINAL_UNKNOWN =
  'This backup is too old to say where the original hosts are. If they still run, run `kith cluster:set rehearsal=on` here now';

/** Add-ons and backups refuse only the work that would leave the cluster. For links, see `isHeldBack`. */
export const RUNS_IN_REHEARSAL: Readonly<Record<DutyKind, boolean>> = {
  account: false,
  addon: true,
  authority: true,
  backup: true,
  certificate: false,
  drain: false,
  history: false,
  image: true,
  launch: true,
  link: true,
  linkKey: false,
  orders: false,
  passwords: true,
  point: true,
  promotion: true,
  proof: false,
  protection: false,
  repository: false,
  review: false,
  rollout: false,
  'site-stack': false,
  'site-upgrade': false,
  setup: true,
  theft: true,
  trial: true,
  'upgrade-steps': true,
  wildcard: false,
};

export function isRehearsal({ standing }: Pick<View, 'standing'>): boolean {
  return standing === 'rehearsal';
}

export function mustBeReal(view: View, action: string): void {
  if (isRehearsal(view))
    throw new PlatformError('conflict', `Cannot ${action}: this cluster is a rehearsal`, {
      hint: REHEARSAL_HINT,
    });
}

/** @param wantsRehearsal null if the user did not say */
export function standingAfterRestore(
  wantsRehearsal: boolean | null,
  isOriginalAlive: boolean,
  knownHosts: number,
): ClusterStanding {
  if (wantsRehearsal ?? isOriginalAlive) return 'rehearsal';
  return wantsRehearsal === null && knownHosts > 0 ? 'provisional' : 'real';
}

/** What a provisional cluster becomes. A stray survivor of a larger cluster is not the original. */
export function nextStanding(alive: number, hosts: number, ageMs: number): ClusterStanding {
  if (ageMs > PROVISIONAL_MS) return 'real';
  return 2 * alive >= hosts ? 'rehearsal' : 'provisional';
}

/** @param sign what shows that the original runs */
export function standingNotes(standing: ClusterStanding, sign: string | null): readonly string[] {
  if (standing === 'real') return [];
  if (standing === 'provisional')
    return [`This cluster has replaced the original. ${MAY_YIELD}, unless you run ${MAKE_REAL}`];
  return [
    `This cluster is a rehearsal${sign === null ? '' : `, because ${sign}`}. It holds back ${HELD_BACK}`,
    REHEARSAL_HINT,
  ];
}
