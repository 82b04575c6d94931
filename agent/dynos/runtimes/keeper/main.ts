import { rmSync, statSync } from 'node:fs';
import { createServer } from 'node:net';
import { keepReturningMemory } from '../../../lib/processes/return-memory.ts';
import { Keeper } from './keeper.ts';
import { killUnowned } from './orphan-killer.ts';

/**
 * Entry point of the keeper: `node main.ts SOCKET MARKER`. Keep its imports minimal, because it stays in memory on
 * every host for as long as dynos run. `node main.ts --compile` only fills Node's compile cache.
 */
const [, , socketPath, marker] = process.argv;
if (socketPath === '--compile') process.exit(0);
if (socketPath === undefined || marker === undefined) throw new Error('Usage: main.ts SOCKET MARKER');

// The keeper is the parent of every dyno, so a bug in one request must not crash it.
process.on('uncaughtException', (error) => console.error('unexpected', error));
process.on('unhandledRejection', (error) => console.error('unexpected', error));
// The log's disk may be full or read-only.
process.stderr.on('error', () => {});

await killUnowned(marker);
keepReturningMemory();

const inode = (): number | undefined => statSync(socketPath, { throwIfNoEntry: false })?.ino;
let ownInode: number | undefined;
const isReachable = (): boolean => ownInode !== undefined && inode() === ownInode;
const keeper = new Keeper(marker, isReachable, () => {
  if (isReachable()) rmSync(socketPath);
  process.exit(0);
});
const server = createServer({ allowHalfOpen: true }, (socket) => void keeper.onConnection(socket));
// A killed keeper leaves its socket file behind. The caller has checked that nothing is listening on it.
rmSync(socketPath, { force: true });
server.on('error', (error) => {
  console.error('cannot listen', error.message);
  process.exit(1);
});
// Create the socket private, since a later chmod would leave a gap. Dynos inherit the umask set afterwards.
process.umask(0o177);
server.listen(socketPath, () => {
  ownInode = inode();
});
process.umask(0o022);
