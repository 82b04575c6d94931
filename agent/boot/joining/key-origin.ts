/* Records where the peer's key was made. A copy of the files has other inodes, and a copy of the disk other hardware. */
import { globSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { z } from 'zod';
import { keepSpare, readSpare } from '../../hosts/lib/spare-file.ts';
import { textOrEmpty } from '../../lib/files/text-or-empty.ts';

const FILE = 'key-origin';
const originShape = z.object({ inode: z.string(), hardware: z.array(z.string()) });

export function noteKeyOrigin(dir: string): void {
  keepSpare(join(dir, FILE), JSON.stringify(placeOf(dir)));
}

/** False without a record, as for a key that an older agent made. */
export function isKeyCopied(dir: string): boolean {
  const origin = originShape.safeParse(JSON.parse(readSpare(join(dir, FILE)) ?? 'null')).data;
  if (origin === undefined) return false;
  const { inode, hardware } = placeOf(dir);
  const isComparable = hardware.length > 0 && origin.hardware.length > 0;
  return inode !== origin.inode || (isComparable && !hardware.some((id) => origin.hardware.includes(id)));
}

function placeOf(dir: string): z.infer<typeof originShape> {
  // Bridges have no device, and type 1 is an address that the kernel draws at each boot.
  const addresses = globSync('/sys/class/net/*/device')
    .map((device) => dirname(device))
    .filter((adapter) => textOrEmpty(join(adapter, 'addr_assign_type')).trim() !== '1')
    .map((adapter) => textOrEmpty(join(adapter, 'address')).trim());
  return {
    inode: String(statSync(join(dir, 'key'), { bigint: true }).ino),
    hardware: addresses.filter((address) => /[1-9a-f]/.test(address)),
  };
}
