import { activeBackupSchedules, backupRunsOf } from '../../ledger/backups/backup-duties.ts';
import type { BackupSchedule } from '../../ledger/backups/backup-types.ts';
import { pairInUse } from '../../ledger/https/cluster-domain.ts';
import { isRehearsal } from '../../ledger/settings/standing.ts';
import { liveApps } from '../app.ts';
import type { Holding } from '../inventory/holdings.ts';
import { awaitsFirstBackup, uncoveredData } from '../inventory/uncovered.ts';
import type { Scene } from '../survival/app-losses.ts';
import { listNames } from '../survival/describe-loss.ts';
import { findBackupSite } from '../../ledger/backups/backup-sites.ts';
import { diesWithHost } from '../../ledger/backups/media.ts';

export type MissingStep = {
  readonly id: 'host' | 'address' | 'https' | 'backup_target' | 'channel' | 'heartbeat' | 'app';
  readonly title: string;
  readonly reason: string;
  readonly command: string;
};

const STEPS: readonly MissingStep[] = [
  {
    id: 'host',
    title: 'A third host',
    reason:
      'With three hosts, databases and volumes fail over without your command. A Raspberry Pi is enough',
    command: 'kith invite',
  },
  {
    id: 'address',
    title: 'An address',
    reason: 'To always reach a live host at one IP address',
    command: 'kith addresses:add ADDRESS',
  },
  {
    id: 'https',
    title: 'A domain',
    reason: 'For HTTPS across routers and VPNs, if you run a DNS server',
    command: 'kith certs:cluster:add DOMAIN',
  },
  {
    id: 'backup_target',
    title: 'A backup target',
    reason: 'To keep your data outside the cluster, on a NAS, on another disk or in a bucket',
    command: 'kith backups:schedule cluster --to TARGET',
  },
  {
    id: 'channel',
    title: 'A notification channel',
    reason: 'To hear when something fails',
    command: 'kith notify:add URL',
  },
  {
    id: 'heartbeat',
    title: 'A heartbeat',
    reason: 'An outside monitor can tell you when your only host is down',
    command: 'kith notify:add --heartbeat URL',
  },
  {
    id: 'app',
    title: 'A first app',
    reason: 'Take one from the catalogue, or bring your own',
    command: 'kith apps:create NAME',
  },
];

/** A rehearsal refuses these, or does not act on them. */
const HELD_BACK: ReadonlySet<MissingStep['id']> = new Set([
  'address',
  'https',
  'backup_target',
  'channel',
  'heartbeat',
]);

/** What a cluster of this size still lacks, in a good order to add it. These are not problems: a cluster works without them. */
export function missingSteps(scene: Scene): readonly MissingStep[] {
  const { view, servers, hosts } = scene;
  const { awaited = [], uncovered = [] } = Object.groupBy(uncoveredData(scene), (holding) =>
    awaitsFirstBackup(scene, holding) ? 'awaited' : 'uncovered',
  );
  const apps = liveApps(view);
  const isDone: Readonly<Record<MissingStep['id'], boolean>> = {
    host: hosts !== 2,
    address: hosts === 1 || view.addresses.size > 0,
    https: pairInUse(view.https) !== null || apps.some(({ certs }) => certs.size > 0),
    backup_target:
      uncovered.length === 0 &&
      activeBackupSchedules(view).some((schedule) => isOutsideCluster(scene, schedule)),
    channel: view.channels.size > 0,
    heartbeat: hosts > 1 || view.heartbeats !== undefined,
    app: apps.some(({ id }) => servers.every(({ app }) => app.id !== id)),
  };
  return STEPS.filter(({ id }) => !isDone[id] && !(isRehearsal(view) && HELD_BACK.has(id))).map((step) =>
    step.id === 'backup_target'
      ? {
          ...step,
          reason:
            step.reason + naming('Kith will soon back up', awaited) + naming('Not covered yet:', uncovered),
        }
      : step,
  );
}

function naming(opening: string, data: readonly Holding[]): string {
  return data.length === 0 ? '' : `. ${opening} ${listNames([...new Set(data.map(({ app }) => app.name))])}`;
}

/** A directory may be on a NAS or a USB disk. A peer keeps backups in its own data directory. */
function isOutsideCluster({ view, hosts }: Scene, { id, target }: BackupSchedule): boolean {
  if (target.type === 's3') return true;
  if (target.type === 'site') return findBackupSite(view, target.name) !== undefined;
  if (hosts === 1 && diesWithHost(backupRunsOf(view, id)[0]?.medium)) return false;
  return target.type === 'directory' && view.members.get(target.peer)?.state === 'member';
}
