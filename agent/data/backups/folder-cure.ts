/* The next step when the agent cannot use a directory. Who decides about rights depends on the file system. */
import { IN_MEMORY, type Mount, mountOf } from '../../../src/dynos/folders/mount-table.ts';
import { shellQuote } from '../../../src/lib/text/shell-quote.ts';

export type FolderFault = {
  /** Such as `EACCES`. */
  readonly code: string;
  /** Without links. */
  readonly path: string;
  /** The directory itself, or the last folder on the way to it that the agent can see. */
  readonly reached: string;
  /** Whether the way ends there for lack of rights. */
  readonly isBarred: boolean;
  readonly mounts: readonly Mount[];
  readonly user: { readonly name: string; readonly id: number };
};

export const DENIED: readonly string[] = ['EACCES', 'EPERM'];

const SMB = /^(?:cifs|smb3)$/;
/** exfat-fuse and ntfs-3g both appear as `fuseblk`. */
const WITHOUT_OWNERS = /^(?:vfat|msdos|exfat|ntfs3?|fuseblk)$/;
const FUSE = /^fuse(?:blk|\..*)?$/;
/** The unit in cli/lib/hosts/service/unit.ts hides other paths or makes them read-only. */
const WRITABLE = /^\/(?:mnt|media|srv|var\/backups)(?:\/|$)/;
const PLACES = 'The systemd service can write only below /mnt, /media, /srv and /var/backups';

export function folderCure(fault: FolderFault): string {
  return WRITABLE.test(fault.path) ? cureOf(fault) : `${cureOf(fault)}. ${PLACES}`;
}

/** Whether a path without links is on a disk or share apart from the system's own. */
export function isMountedDisk(mounts: readonly Mount[], path: string): boolean {
  const mount = mountOf(mounts, path);
  if (mount === undefined || mount.device === mountOf(mounts, '/')?.device) return false;
  return mount.fileSystem !== 'autofs' && !IN_MEMORY.test(mount.fileSystem);
}

function cureOf(fault: FolderFault): string {
  const { code, path, mounts, user } = fault;
  const mount = mountOf(mounts, path);
  const point = shellQuote(mount?.point ?? '/');
  if (DENIED.includes(code)) return rightsCure(fault, mount);
  if (code === 'ENOENT' && !isMountedDisk(mounts, path))
    return `Mount its disk or share on that host. To use the host's own disk instead, run \`sudo install -d -o ${user.name} ${shellQuote(path)}\``;
  if (code === 'ENOENT')
    return `Check that the right disk or share is mounted. If so, create the directory on that host: \`sudo mkdir -p ${shellQuote(path)}\``;
  if (code === 'EROFS' && mount?.fileSystem === 'nfs')
    return `Export ${mount.source} with write access on the NAS, and mount it without the option ro`;
  if (code === 'EROFS' && WRITABLE.test(path))
    return `Mount ${point} without the option ro. Linux also makes a damaged disk read-only, and \`sudo dmesg\` then says why`;
  if (code === 'EFBIG')
    return 'A file on FAT32 cannot exceed 4 GiB. Use restic for this schedule, or a disk with ext4 or exFAT';
  if (code === 'ESTALE' || code === 'ENOTCONN') return `Unmount ${point} on that host, and mount it again`;
  return 'Check that it is a directory on a writable disk with free space';
}

function rightsCure(
  { path, reached, isBarred, mounts, user }: FolderFault,
  mount: Mount | undefined,
): string {
  const { fileSystem = '', point = '/', source = '', options = [] } = mount ?? {};
  const owner = `uid=${user.id}`;
  const isOthersFuse =
    FUSE.test(fileSystem) && !options.includes('allow_other') && !options.includes(`user_id=${user.id}`);
  if (isOthersFuse)
    return `Only the user who mounted ${shellQuote(point)} may enter it. Mount it with the options \`allow_other,${owner}\``;
  const isBarredAbove = isBarred && mountOf(mounts, reached) !== mount;
  const pass = `That user may not enter ${shellQuote(reached)}. On that host, run \`sudo setfacl -m u:${user.name}:x ${shellQuote(reached)}\``;
  if (isBarredAbove) return `${pass}, or mount the disk below /mnt`;
  if (fileSystem === 'nfs') {
    const onServer = (here: string): string =>
      shellQuote(
        `${source.replace(/^.*?:\//, '/')}/${here.slice(point.length)}`.replaceAll(/\/+(?=\/|$)/g, '') || '/',
      );
    const create = reached === path || isBarred ? '' : `mkdir -p ${onServer(path)} && `;
    const open = isBarred
      ? `chmod o+x ${onServer(reached)}`
      : `${create}chown -R ${user.id} ${onServer(path)}`;
    return `With NFS, the server decides, and usually ignores sudo on this host. On the NAS, run \`${open}\` as root, or let the export map all users to one who may write there`;
  }
  if (SMB.test(fileSystem) && options.includes(owner))
    return `The server refuses it. On the NAS, let the account that mounts ${source} read and write this folder`;
  if (SMB.test(fileSystem) || WITHOUT_OWNERS.test(fileSystem))
    return `This file system takes its owner from the mount's options. Add \`${owner}\` to those of ${shellQuote(point)} in /etc/fstab, and mount it again`;
  if (isBarred) return pass;
  return reached === path
    ? `Give the directory to that user on that host: \`sudo chown -R ${user.name} ${shellQuote(path)}\``
    : `Create the directory for that user on that host: \`sudo install -d -o ${user.name} ${shellQuote(path)}\``;
}
