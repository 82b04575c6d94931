import { within, type Engine } from '../../../lib/docker/engine.ts';
import { tryDiskQuota, type DiskQuota, type QuotaTrial, type StorageInfo } from './quotas/disk-quota.ts';
import type { DynoNetwork } from './networks/network.ts';

const ASK_MS_MAX = 10_000;

export type EngineInfo = StorageInfo & {
  readonly ServerVersion: string;
  readonly SecurityOptions: readonly string[] | null;
  /** False if the kernel lacks the cgroup controller, as on a Raspberry Pi by default. */
  readonly MemoryLimit?: boolean;
  readonly CpuCfsQuota?: boolean;
  readonly PidsLimit?: boolean;
};

export type Isolation = {
  /** Describes how dynos are isolated, except for the disk limit. */
  readonly sentence: string;
  readonly disk: DiskQuota;
};

/** Determines which isolation features and limits the Engine supports. */
export async function isolationOf(
  engine: Engine,
  network: DynoNetwork,
  asked: QuotaTrial,
): Promise<Isolation> {
  const info = (await within(ASK_MS_MAX, 'a request for system information', engine.info())) as EngineInfo;
  const hasSeccomp = (info.SecurityOptions ?? []).some((option) => option.includes('seccomp'));
  const sentence =
    `Docker ${info.ServerVersion} containers: own files, processes, IPC and network` +
    `${network.hasIpv6 ? ' (IPv4 and IPv6)' : ''}; not root, no capabilities unless an admin allows it; ` +
    `${hasSeccomp ? 'seccomp' : 'no seccomp'}; ${limitsOf(info)}`;
  return { sentence, disk: await tryDiskQuota(engine, info, asked) };
}

export function limitsOf(info: EngineInfo): string {
  const limits = [
    ...(info.MemoryLimit === false ? [] : ['memory']),
    ...(info.CpuCfsQuota === false ? [] : ['CPU']),
    ...(info.PidsLimit === false ? [] : ['processes']),
  ];
  if (limits.length === 0) return 'no limits on memory, CPU or processes';
  return `limits on ${new Intl.ListFormat('en-GB').format(limits)}`;
}

/** The isolation summary for `kith peers`. Mentions the disk limit only while it is enforced. */
export function describeIsolation({ sentence, disk }: Isolation, isDiskBound: boolean): string {
  const bound = isDiskBound ? disk.diskMiB : null;
  return sentence + (bound === null ? '; no disk limit' : `, ${amountOf(bound)} of disk`);
}

function amountOf(mib: number): string {
  return mib % 1024 === 0 ? `${mib / 1024} GiB` : `${mib} MiB`;
}
