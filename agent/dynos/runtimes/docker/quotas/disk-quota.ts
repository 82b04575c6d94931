import type { Container } from 'dockerode';
import type { Logger } from 'pino';
import { reasonOf, statusOf, unlessGone, within, type Engine } from '../../../../lib/docker/engine.ts';
import type { HostHelper } from '../host-script.ts';
import { countQuotas, hasLostCount } from './btrfs-quota.ts';
import { helperContainer } from '../labels.ts';

const ASK_MS_MAX = 10_000;
/** If a quota scan takes longer, dynos start anyway and `watchQuotas` waits for the scan. */
const COUNT_MS_MAX = 30_000;

export type StorageInfo = {
  readonly Driver: string;
  readonly DriverStatus: readonly (readonly string[])[] | null;
};

export type DiskQuota = {
  /** The limit to request for each dyno. Null if the Engine cannot limit disk usage. */
  readonly diskMiB: number | null;
  /** UUID of the btrfs file system to watch for inconsistent quota data, or null. */
  readonly btrfs: string | null;
  /** Whether the limit was being enforced at startup. */
  readonly holds: boolean;
};

export type QuotaTrial = {
  readonly peer: string;
  readonly image: string;
  /** The desired limit per dyno. 0 means unlimited. */
  readonly dynoDiskMiB: number;
  readonly log: Logger;
};

const NONE: DiskQuota = { diskMiB: null, btrfs: null, holds: false };

/** Container options that set a disk limit. */
export function diskQuota(diskMiB: number | null): { readonly StorageOpt?: { readonly size: string } } {
  return diskMiB === null ? {} : { StorageOpt: { size: `${diskMiB}M` } };
}

/** Creates a trial container, the only way to learn whether the storage driver supports quotas on this disk. */
export async function tryDiskQuota(engine: Engine, info: StorageInfo, trial: QuotaTrial): Promise<DiskQuota> {
  const { peer, image, dynoDiskMiB: diskMiB, log } = trial;
  if (diskMiB === 0 || !knowsQuotas(info)) return NONE;
  // Must come before the first container with a limit, or the Engine enables quotas without waiting for the scan.
  const counted = info.Driver === 'btrfs' ? await settleBtrfs({ engine, peer, image }, log) : null;
  const request = {
    ...helperContainer('disk-limit-test', trial),
    Cmd: ['true'],
    HostConfig: diskQuota(diskMiB),
  };
  let container: Container;
  try {
    container = await within(
      ASK_MS_MAX,
      'a request to create a container with a disk limit',
      engine.createContainer(request),
    );
  } catch (error) {
    if (statusOf(error) === null) throw error;
    // Such as "only for overlay over xfs with 'pquota' mount option".
    log.info(
      { driver: info.Driver, reason: reasonOf(error) },
      'Docker cannot limit dyno disk usage on this host',
    );
    return NONE;
  }
  await forget(container, log);
  return { diskMiB, ...(counted ?? { btrfs: null, holds: true }) };
}

async function settleBtrfs(helper: HostHelper, log: Logger): Promise<Pick<DiskQuota, 'btrfs' | 'holds'>> {
  try {
    const btrfs = await countQuotas(helper, 'count', COUNT_MS_MAX);
    if (await hasLostCount(btrfs)) await countQuotas(helper, 'recount', COUNT_MS_MAX);
    return { btrfs, holds: !(await hasLostCount(btrfs)) };
  } catch (error) {
    log.warn({ reason: reasonOf(error) }, 'could not check whether btrfs enforces disk limits');
    return { btrfs: null, holds: false };
  }
}

/** A failed removal does not affect the trial's result. Housekeeping removes the container later. */
async function forget(trial: Container, log: Logger): Promise<void> {
  try {
    await within(ASK_MS_MAX, 'a request to remove a container', unlessGone(trial.remove({ force: true })));
  } catch (err) {
    log.warn({ container: trial.id, err }, 'trial container not removed yet');
  }
}

/** Other storage drivers either reject a size limit or silently ignore it. */
function knowsQuotas({ Driver, DriverStatus }: StorageInfo): boolean {
  if (Driver !== 'overlay2') return Driver === 'btrfs' || Driver === 'zfs';
  return DriverStatus?.some(([name, value]) => name === 'Backing Filesystem' && value === 'xfs') ?? false;
}
