import { expect, test } from 'vitest';
import { isReadOnlyIn } from '../../agent/lib/files/read-only.ts';

const MOUNTS = [
  '22 1 179:2 / / rw,noatime shared:1 - ext4 /dev/mmcblk0p2 rw',
  '30 22 8:1 / /mnt/big\\040disk rw,relatime shared:2 - ext4 /dev/sda1 rw,emergency_ro',
  '31 22 8:17 / /srv ro,relatime - ext4 /dev/sdb1 rw',
  '32 22 8:33 / /var/lib rw,relatime - ext4 /dev/sdc1 ro,errors=remount-ro',
  '33 32 0:50 / /var/lib/kith rw - tmpfs tmpfs rw,size=10m',
].join('\n');

test('detects a read-only file system from the mount that contains the folder', () => {
  expect(isReadOnlyIn(MOUNTS, '/home/kith')).toBe(false);
  expect(isReadOnlyIn(MOUNTS, '/mnt/big disk/kith')).toBe(true);
  expect(isReadOnlyIn(MOUNTS, '/srv')).toBe(true);
  expect(isReadOnlyIn(MOUNTS, '/srvices')).toBe(false);
  expect(isReadOnlyIn(MOUNTS, '/var/lib/other')).toBe(true);
  expect(isReadOnlyIn(MOUNTS, '/var/lib/kith/store')).toBe(false);
});
