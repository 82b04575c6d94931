import { readdir, readFile, readlink } from 'node:fs/promises';
import type { Protocol } from '../../../src/ledger/published-ports/published-types.ts';
import { parseSocketTable, type BoundSocket } from '../../../src/network/routing/published/socket-table.ts';
import { familyOf, listProcesses } from './process-tree.ts';

const FILES_MAX = 5_000;

/** The listening sockets of all programs in this host's network, or in that of the process `pid`. */
export async function boundSockets(
  protocol: Protocol,
  pid: number | 'self' = 'self',
): Promise<readonly BoundSocket[]> {
  // A host without IPv6 lacks the second file.
  const read = (name: string): Promise<string> =>
    readFile(`/proc/${pid}/net/${name}`, 'latin1').catch(() => '');
  const tables = await Promise.all([read(protocol), read(`${protocol}6`)]);
  return tables.flatMap((text) => parseSocketTable(protocol, text));
}

/** Those of `sockets` that a process or its descendants have open. */
export async function heldBy(
  leader: number,
  sockets: readonly BoundSocket[],
): Promise<readonly BoundSocket[]> {
  const links = new Set<string>();
  let left = FILES_MAX;
  for (const pid of familyOf(leader, listProcesses())) {
    const files = (await readdir(`/proc/${pid}/fd`).catch(() => [])).slice(0, left);
    left -= files.length;
    for (const file of files) links.add(await readlink(`/proc/${pid}/fd/${file}`).catch(() => ''));
  }
  return sockets.filter(({ inode }) => links.has(`socket:[${inode}]`));
}
