const MARK = 'KITH_NETLAB_PID';
/** Shared mounts pass an unmount on to the dynos' sandboxes, which would otherwise keep other hosts' disks in use. */
const SET_UP =
  'mkdir -p /run/netns && mount -t tmpfs netlab /run/netns && mount --make-rshared / && exec "$@"';

/**
 * Restarts this program, with the same pid, in a new mount namespace. Other programs then see neither its disks nor its
 * networks, and both end with its last process. To look inside, run `nsenter --mount --target PID`.
 */
export function enterPrivateMounts(): void {
  if (process.env[MARK] === `${process.pid}`) return;
  const program = [process.execPath, ...process.execArgv, ...process.argv.slice(1)];
  process.execve?.('/usr/bin/env', ['env', 'unshare', '--mount', 'sh', '-c', SET_UP, 'sh', ...program], {
    ...process.env,
    [MARK]: `${process.pid}`,
  });
}
