// @module-tag netlab
// @module-tag postgresql
import { spawn } from 'node:child_process';
import { createInterface } from 'node:readline';
import { expect, onTestFinished, test } from 'vitest';
import { inNetwork } from '../../scripts/lib/agent-process.ts';
import { must, run } from '../../scripts/lib/kith.ts';
import { DatabaseLab } from '../../scripts/netlab/databases/database-lab.ts';
import type { Access } from '../../scripts/netlab/databases/clients.ts';
import { signalIfRunning } from '../../scripts/netlab/host.ts';
import { partOf, readWords } from '../../scripts/netlab/process-parts.ts';
import { until } from '../../scripts/netlab/until.ts';

/** One session of psql. `ask` returns the first line of the answer or error. */
function session({ network, url }: Access) {
  const [command, ...front] = inNetwork(network, 'sh');
  const child = spawn(command, [...front, '-c', 'exec psql -XqAt "$0" 2>&1', url]);
  onTestFinished(() => void child.kill('SIGKILL'));
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const ask = async (sql: string) => (child.stdin.write(`${sql};\n`), String((await lines.next()).value));
  /** Only without a relay does the server see the port of the socket that dialled. */
  const isDirect = async () => {
    const filter = `sport = :${await ask('SELECT inet_client_port()')} and dport = :${new URL(url).port}`;
    return must(await run('ss', ['--net', network, '-Htn', filter])).stdout !== '';
  };
  return { ask, isDirect, end: () => void child.stdin.end() };
}

/** A client that met a restarting server sends later ones to the router for a minute. */
function directSession(access: Access) {
  const find = async () => {
    const tried = session(access);
    if (await tried.isDirect()) return tried;
    tried.end();
    return false as const;
  };
  return until('a session that bypasses the router', find, 1_000, 120_000);
}

test('connections on the host of the primary bypass the router, survive restarts, and are cut at a failover', async () => {
  await using db = await DatabaseLab.open('postgresql', { hosts: 3, seed: 1, usesRealDisk: true });
  await db.createAddon();
  const { primary, follower } = await db.server.ready();
  await db.shortcutAt(primary);
  const near = await directSession(db.access(primary));
  expect(await session(db.access(follower)).isDirect()).toBe(false);

  const routers = () => primary.processes.filter((pid) => partOf(pid) === 'router');
  const former = routers();
  primary.signal('SIGKILL', 'router');
  await expect.poll(() => routers().some((pid) => !former.includes(pid)), { timeout: 90_000 }).toBe(true);
  await expect.poll(() => session(db.access(primary)).ask('SELECT 1'), { timeout: 90_000 }).toBe('1');
  await db.shortcutAt(primary);
  expect(await near.ask('SELECT 0')).toBe('0');

  await primary.endAgent('SIGKILL');
  await primary.start();
  await db.server.ready();
  await db.shortcutAt(primary);
  expect(await near.ask('SELECT 1')).toBe('1');

  const helpers = () => primary.processes.filter((pid) => partOf(pid) === 'network-helper');
  const before = helpers();
  primary.signal('SIGKILL', 'network-helper');
  await expect.poll(() => helpers().some((pid) => !before.includes(pid)), { timeout: 90_000 }).toBe(true);
  expect(await near.ask('SELECT 2')).toBe('2');

  // A frozen server cannot close its connections.
  for (const pid of primary.processes)
    if (/^(\S*\/)?postgres(:|$)/.test(readWords(pid, 'cmdline')[0] ?? '')) signalIfRunning(pid, 'SIGSTOP');
  expect(await near.ask('SELECT 3')).toMatch(/reset by peer|closed the connection|EOF detected/);
  const next = session(db.access(primary));
  expect([await next.ask('SELECT pg_is_in_recovery()'), await next.isDirect()]).toEqual(['f', false]);
  await db.shortcutAt(follower);
  await directSession(db.access(follower));
}, 400_000);
