import type { DiskUse } from '../../../facts.ts';
import type { Description, Given } from '../problem-types.ts';
import type { DiskLevel } from '../../../lib/limits/disk-filling.ts';
import { formatMiB } from '../../../lib/text/format-size.ts';

export type UseKind =
  | 'volume'
  | 'copy'
  | 'backups'
  | 'kept'
  | 'slugs'
  | 'cache'
  | 'docker'
  | 'logs'
  | 'files';
export type Crowded = Given<'host' | 'peer', { uses?: readonly DiskUse[] }>;

/** Names what takes a disk's space, and the step for the largest part. `hint` serves until the host has measured. */
export function spaceAdvice(
  { host, peer, uses = [] }: Crowded,
  hint: string,
): Pick<Description, 'detail' | 'hint' | 'remedy' | 'clue'> {
  const steps: Readonly<Record<string, string>> = {
    volume:
      'Delete data that the app no longer needs, as with `kith ps:exec -a APP`, or move the volume: see `kith help volumes:move`',
    copy: 'Keep that copy on another host: see `kith help volumes:replicate`',
    backups: 'Run `kith backups`, and delete what you no longer need with `kith backups:destroy ID`',
    kept: 'Kept data may hold writes that exist nowhere else. Find it with `kith backups`, and check it before you delete it',
    slugs: `Run \`kith peers:collect ${host}\`, which removes what Kith does not need`,
    cache: "Delete an app's build cache with `kith builds:purge-cache -a APP`",
    docker: `Run \`kith peers:collect ${host}\`. Then \`docker system df -v\` on "${host}" shows what is left`,
    logs: 'Keep logs for fewer days, as with `kith cluster:set log-retention=2d`',
    files: `On "${host}", find the files with \`sudo du -xh -d2 FOLDER | sort -h\`, and delete or move those that are not Kith's`,
  } satisfies Record<UseKind, string>;
  const parts = uses.map(({ name, mib }) => `${name} (${formatMiB(mib)})`);
  return {
    ...(parts.length > 0 && { detail: `Most space goes to ${parts.join(', ')}` }),
    hint: steps[uses[0]?.kind ?? ''] ?? hint,
    remedy: { type: 'free_space', peer },
    clue: { host: peer },
  };
}

export function diskTitle(host: string, disk: DiskLevel['disk']): string {
  return `The disk ${disk === 'volumes' ? 'with the volumes ' : ''}of "${host}"`;
}
