import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';

/**
 * Why Docker in an LXC container cannot isolate dynos, or null. Elsewhere a missing br_netfilter means nothing yet,
 * because the Engine loads it when a network needs it.
 */
export async function lxcObstacle(root = '/'): Promise<string | null> {
  const manager = await readFile(join(root, 'run/systemd/container'), 'utf8').catch(() => '');
  if (!manager.startsWith('lxc') || existsSync(join(root, 'proc/sys/net/bridge'))) return null;
  return (
    'Containers need the kernel module br_netfilter, which an LXC container cannot load. As root on the computer that ' +
    'runs LXC, run `modprobe br_netfilter`, and add that name to /etc/modules-load.d/kith.conf. Then restart the LXC container'
  );
}
