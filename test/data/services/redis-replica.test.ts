// @module-tag redis
import { execFileSync } from 'node:child_process';
import { randomBytes, randomUUID } from 'node:crypto';
import { appendFileSync, readFileSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createClient } from '@redis/client';
import { expect, test, type TestContext } from 'vitest';
import { addressHere } from '../../../agent/data/databases/address-here.ts';
import { Redis } from '../../../agent/data/databases/redis/redis.ts';
import { connectTo } from '../../../agent/data/databases/redis/replica/connect.ts';
import { FileWatch } from '../../../agent/data/databases/redis/replica/file-watch.ts';
import { ReserveWatch } from '../../../agent/data/databases/redis/replica/reserve-watch.ts';
import { Session } from '../../../agent/data/databases/redis/replica/session.ts';
import type { AddonId } from '../../../src/ids.ts';
import type { Order } from '../../../src/data/roles/replica-types.ts';
import { send } from '../addons/redis-process.ts';
import { eventually } from '../../helpers/eventually.ts';
import { RedisCopy } from './redis-copy.ts';

const { signal } = new AbortController();
const SLOW = { withinMs: 60_000 };
const IDLE = { tag: 'idle' } as const;
const EMPTY = { tag: 'empty' };
const LEADING = { tag: 'leading' };
const STREAMING = { tag: 'following', isStreaming: true };
const CAUGHT_UP = { link: { isCaughtUp: true } };

const lead = (follower: string | null, more = {}): Order => ({
  tag: 'lead',
  follower,
  waits: false,
  flushes: false,
  isTakeover: false,
  ...more,
});
const follow = (name: string, mayRebuild = true): Order => ({ tag: 'follow', name, mayRebuild });
const providerOn = ({ url }: RedisCopy): Redis =>
  new Redis(
    () => ({ server: url }),
    (addon, generation) => addon + generation,
    addressHere('127.0.0.1'),
  );

/** A server with one key that runs alone, and an empty one. */
async function twoCopies({ onTestFinished }: TestContext): Promise<readonly [RedisCopy, RedisCopy]> {
  const [a, b] = await Promise.all([RedisCopy.start('no'), RedisCopy.start('yes')]);
  for (const copy of [a, b]) onTestFinished(() => copy[Symbol.asyncDispose]());
  [a.other, b.other] = [b, a];
  await a.send('SET', 'ant', '1');
  return [a, b];
}

async function sync(primary: RedisCopy, name: string): Promise<void> {
  await primary.obey(lead(name, { waits: true }), LEADING);
  await primary.other.obey(follow(name), STREAMING);
  await primary.obey(primary.order, CAUGHT_UP);
}

/** A primary that waits would reject the test's writes whenever a busy host makes the follower late. */
async function syncForWrites(primary: RedisCopy, name: string): Promise<void> {
  await sync(primary, name);
  await primary.obey(lead(name), LEADING);
}

test.concurrent('switches under writes without loss or a full sync, and then rests', async (context) => {
  const [a, b] = await twoCopies(context);
  await sync(a, 'e1');
  const writer = createClient({ url: a.url, socket: { reconnectStrategy: false } }).on('error', () => {});
  await writer.connect();
  let acknowledged = 0;
  const writing = (async () => {
    // A late follower makes the primary reject some writes. The switch closes the connection.
    while (writer.isReady) acknowledged = await writer.incr('count').catch(() => acknowledged);
  })();
  await eventually(() => acknowledged > 100);
  await a.obey(IDLE, IDLE);
  await writing;
  await b.obey(lead('e2'), LEADING);
  expect(Number(await b.send('GET', 'count'))).toBeGreaterThanOrEqual(acknowledged);
  await expect(a.send('SET', 'bee', '2')).rejects.toThrow(/READONLY/);
  await sync(b, 'e2');

  const work = async () => [a.execs, b.execs, /aof_current_size:\d+/.exec(String(await b.send('INFO')))?.[0]];
  await b.stamped();
  const before = await work();
  for (const copy of [a, b]) await copy.stopAgent().then(() => copy.startAgent());
  await b.obey(b.order, CAUGHT_UP);
  await a.steps(5);
  expect(await work()).toEqual(before);
  expect(await b.send('INFO', 'stats')).toContain('sync_full:0');
});

test.concurrent(
  "stops following at its disk's reserve, unless it may use that",
  { tags: ['root'] },
  async (context) => {
    const [a, b] = await twoCopies(context);
    const { volume } = b.service;
    await b.stop('SIGTERM');
    // The reserve is a third of this disk.
    execFileSync('mount', ['-t', 'tmpfs', '-o', 'size=150m', 'tmpfs', volume]);
    context.onTestFinished(() => void execFileSync('umount', ['-l', volume]));
    await b.boot('yes');
    await syncForWrites(a, 'e1');
    const stopped = { ...IDLE, problem: expect.stringContaining('less than 114 MiB free') };

    execFileSync('fallocate', ['-l', '110m', join(volume, 'other')]);
    await b.obey(follow('e1'), stopped);
    await a.send('SET', 'bee', '2');
    expect(await b.send('MGET', 'ant', 'bee')).toEqual(['1', null]);
    await b.obey({ tag: 'follow', name: 'e1', mayRebuild: true, mayUseReserve: true }, STREAMING);
    await b.obey(follow('e1'), stopped);

    rmSync(join(volume, 'other'));
    await sync(a, 'e1');
    expect(await b.send('GET', 'bee')).toBe('2');
  },
);

test.concurrent('takes over only once a cut-off primary without an agent rejects writes', async (context) => {
  const [a, b] = await twoCopies(context);
  await sync(a, 'e1');
  await a.stopAgent();
  b.isDeaf = true;
  // On a busy host, the primary may have noticed the cut before this write arrives.
  const waiting = Object.entries(
    (await a.send('CONFIG', 'GET', 'min-replicas-to-write')) as Record<string, string>,
  );
  await a.send('CONFIG', 'SET', 'min-replicas-to-write', '0');
  await a.send('SET', 'lost', '1');
  await a.send('CONFIG', 'SET', ...waiting.flat());
  await b.obey(lead('e2', { isTakeover: true }), LEADING);
  await expect(a.send('SET', 'bee', '2')).rejects.toThrow(/NOREPLICAS/);
  await b.send('SET', 'cat', '3');
  a.startAgent();
  await sync(b, 'e2');
  expect(await a.send('MGET', 'ant', 'lost', 'cat')).toEqual(['1', null, '3']);
});

test.concurrent('rejects writes while the follower answers but receives nothing, until told to go on alone', async (context) => {
  const [a, b] = await twoCopies(context);
  await sync(a, 'e1');
  await b.stopAgent();
  b.isDeaf = true;
  await a.obey(a.order, { link: null });
  await expect(a.send('SET', 'bee', '2')).rejects.toThrow(/NOREPLICAS/);
  await a.obey(lead('e1'), LEADING);
  await a.send('SET', 'bee', '2');
});

test.concurrent('keeps users that were created, rotated or deleted just before a failover', async (context) => {
  const [a, b] = await twoCopies(context);
  const provider = providerOn(a);
  const add = async (uuid = randomUUID() as AddonId) => ({
    uuid,
    ...(await provider.provision({ uuid }, signal)),
  });
  const onB = (url = '') => send(url.replace(`:${a.service.port}/`, `:${b.service.port}/`), 'PING');
  const [rotated, deleted] = [await add(), await add()];
  await sync(a, 'e1');
  await onB(deleted.config.REDIS_URL);

  await Promise.all([a.stopAgent(), b.stopAgent()]);
  const created = await add();
  const config = await provider.rotate({ ...rotated, generation: 'second' }, signal);
  await provider.endOthers({ ...rotated, config }, signal);
  await provider.deprovision(deleted, signal);
  await a.stop('SIGKILL');
  await b.stop('SIGTERM');
  await b.boot('yes');
  await b.obey(lead(null), LEADING);
  for (const { REDIS_URL } of [created.config, config]) await onB(REDIS_URL);
  for (const old of [rotated, deleted]) await expect(onB(old.config.REDIS_URL)).rejects.toThrow(/WRONGPASS/);
});

test.concurrent('restores users from the data if their file is damaged, but not if it is newer', async (context) => {
  const [a, b] = await twoCopies(context);
  const addon = { uuid: randomUUID() as AddonId };
  const { config } = await providerOn(a).provision(addon, signal);
  await sync(a, 'e1');
  await b.stop('SIGKILL');
  const file = join(a.service.volume, 'redis', 'users.acl');
  const sound = readFileSync(file, 'utf8');
  const restartWith = async (users: string) => {
    await a.stop('SIGTERM');
    writeFileSync(file, users);
    if (users === 'garbage') await a.service.failure();
    await a.boot('yes');
    await a.obey(lead('e1'), LEADING);
    await send(config.REDIS_URL, 'PING');
  };
  for (const users of ['', sound.replaceAll(/( on .*#)\w{8}/g, '$1abcdabcd'), 'garbage'])
    await restartWith(users);
  await a.stopAgent();
  await send(`${a.url}/1`, 'HSET', 'kith:replication', 'users', 'user deleted on nopass');
  await restartWith(sound);
  expect(await a.send('ACL', 'USERS')).not.toContain('deleted');
});

test.concurrent('writes deleted files again from its memory', async () => {
  await using a = await RedisCopy.start('no');
  await a.send('SET', 'ant', '1');
  const users = join(a.service.volume, 'redis', 'users.acl');
  for (const file of [a.appendedFile, users]) rmSync(file);
  await eventually(
    () => a.service.said.includes('rewrite finished successfully') && statSync(users).size > 0,
    SLOW,
  );
  await a.stop('SIGKILL');
  await a.boot('no');
  expect(await a.send('GET', 'ant')).toBe('1');
});

test.concurrent('hands over without its folder, and ends only once the other copy leads', async (context) => {
  const [a, b] = await twoCopies(context);
  await sync(a, 'e1');
  await a.stamped();
  rmSync(join(a.service.volume, 'redis'), { recursive: true, maxRetries: 3 });
  await eventually(() => 'cannotWrite' in a.seen, SLOW);
  await a.obey(follow('e2'), { ...IDLE, fault: 'disk' });
  await a.steps(5);
  expect(await a.send('GET', 'ant')).toBe('1');
  await b.obey(lead('e2'), LEADING);
  await eventually(() => a.service.said.includes('ready to exit'));
});

test.concurrent('a primary that returns without its data stays empty and leaves its follower intact', async (context) => {
  const [a, b] = await twoCopies(context);
  await sync(a, 'e1');
  await a.stop('SIGKILL');
  a.service.unmount();
  a.service.mount();
  await a.boot('yes');
  await a.stop('SIGKILL');
  await a.boot('yes');
  await a.obey(lead('e1'), EMPTY);
  await eventually(() => b.service.said.includes('WRONGPASS'));
  expect(await b.send('GET', 'ant')).toBe('1');
});

test.concurrent('a full sync counts only once it is on disk, and a kill before that leaves the copy empty', async (context) => {
  const [a, b] = await twoCopies(context);
  await sync(a, 'e1');
  await b.stop('SIGKILL');
  await b.boot('yes');
  await b.obey(follow('e1', false), IDLE);
  // With a preamble, Valkey 9 adopts the received file and needs no rewrite.
  await b.send('CONFIG', 'SET', 'rdb-key-save-delay', '100000000', 'aof-use-rdb-preamble', 'no');
  await b.obey(follow('e1'), STREAMING);
  await eventually(async () => (await send(`${b.url}/1`, 'EXISTS', 'kith:unconfirmed')) === 1);
  await b.steps(25);
  expect(a.seen).toMatchObject({ link: null });
  await b.stop('SIGKILL');
  await b.boot('yes');
  await b.obey(lead(null), EMPTY);
  await sync(a, 'e1');
  await b.stop('SIGKILL');
  await b.boot('yes');
  await b.obey(null, IDLE);
  expect(await b.send('GET', 'ant')).toBe('1');
});

test.concurrent('a full server gains a follower with another admin password, and counts only the named one', async (context) => {
  const [a, b] = await twoCopies(context);
  await b.stop('SIGTERM');
  b.service.password = 'new';
  await b.boot('yes');
  await a.send('CONFIG', 'SET', 'maxmemory', '1');
  await sync(a, 'e1');
  expect(await b.send('GET', 'ant')).toBe('1');
  await a.obey(lead('e2', { waits: true }), { link: null });
  await eventually(() => b.service.said.includes('WRONGPASS'));
  await expect(a.send('DEL', 'ant')).rejects.toThrow(/NOREPLICAS/);
});

test.concurrent('refuses to start a copy under an older agent until it has run alone', async (context) => {
  const [a, b] = await twoCopies(context);
  await sync(a, 'e1');
  for (const copy of [b, a]) {
    await copy.stop('SIGTERM');
    expect(await copy.service.failure()).toContain('one of two copies');
    await copy.boot('no');
    expect(await copy.send('ACL', 'USERS')).toEqual(['default', 'kith']);
    expect(await send(`${copy.url}/1`, 'DBSIZE')).toBe(0);
    expect(await copy.send('INCR', 'ant')).toBe(2);
  }
});

test.concurrent('pauses full syncs that keep failing, and tries again later', async (context) => {
  const [a, b] = await twoCopies(context);
  await a.send('SET', 'big', randomBytes(10_000).toString('hex'));
  await b.limitFiles(5_000);
  await a.obey(lead('e1'), LEADING);
  b.order = follow('e1');
  await eventually(() => b.service.said.includes('WRONGPASS'));
  await b.limitFiles('unlimited');
  await sync(a, 'e1');
});

test.concurrent('a primary with a full disk says so, and hands over all of its writes', async (context) => {
  const [a, b] = await twoCopies(context);
  await syncForWrites(a, 'e1');
  // Redis acknowledges only the first write that misses the disk, so no stamp may be due.
  await a.stamped();
  await a.limitFiles(1);
  await a.send('SET', 'bee', '2');
  const problem: unknown = expect.stringContaining('cannot write');
  await a.obey(lead('e1', { waits: true, flushes: true }), { ...CAUGHT_UP, cannotWrite: true, problem });
  await a.obey(follow('e2'), { ...IDLE, problem });
  expect(readFileSync(a.appendedFile, 'latin1')).not.toContain('\r\nbee\r\n');
  await b.obey(lead('e2'), LEADING);
  expect(await b.send('GET', 'bee')).toBe('2');
});

test.concurrent('reaches the confirmed position after a kill, unless its file was cut', async (context) => {
  const [a, b] = await twoCopies(context);
  await syncForWrites(a, 'e1');
  const { size } = statSync(b.appendedFile);
  await a.send('SET', 'bee', '2');
  const confirmed = await a.stamped();
  await a.obey(a.order, { link: { confirmed } });
  for (const copy of [a, b]) {
    await copy.stop('SIGKILL');
    await copy.boot('yes');
    await copy.obey(IDLE, IDLE);
    expect(copy.position).toBeGreaterThanOrEqual(confirmed);
  }
  await b.stop('SIGKILL');
  truncateSync(b.appendedFile, size + 5);
  await b.boot('yes');
  await b.obey(IDLE, IDLE);
  expect(b.position).toBeLessThan(confirmed);
  await sync(a, 'e1');
  expect([await b.send('GET', 'bee'), b.kept]).toEqual(['2', []]);
});

test.concurrent('keeps the writes that a primary has lost, even if that has overtaken a follower without an agent', async (context) => {
  const [a, b] = await twoCopies(context);
  await syncForWrites(a, 'e1');
  await a.stamped();
  const { size } = statSync(a.appendedFile);
  await a.send('SET', 'bee', 'precious');
  const position = await a.stamped();
  await eventually(() => b.position >= position);
  await b.stopAgent();
  await a.stop('SIGKILL');
  truncateSync(a.appendedFile, size);
  await a.boot('yes');
  await a.obey(lead('e1'), LEADING);
  while ((await a.stamped()) < position + 4) await a.send('INCR', 'cat');
  b.order = follow('e1', false);
  b.startAgent();
  await b.steps(20);
  expect(await b.send('GET', 'bee')).toBe('precious');
  await sync(a, 'e1');
  expect([await b.send('GET', 'bee'), b.kept]).toEqual([null, [expect.stringContaining('precious')]]);
});

test.concurrent.for([
  ['a wrong length', '$3\r\nbee', '$999\r\nbee'],
  ['a wrong marker', '$3\r\nbee', '%3\r\nbee'],
] as const)('keeps the original when it cuts its file off at %s', async ([, sound, damaged]) => {
  await using a = await RedisCopy.start('no');
  for (const key of ['ant', 'bee', 'cat']) await a.send('SET', key, '1');
  await a.stop('SIGTERM');
  const original = readFileSync(a.appendedFile, 'latin1').replace(sound, () => damaged);
  writeFileSync(a.appendedFile, original);
  await a.boot('no');
  expect([await a.send('KEYS', '*'), a.kept]).toEqual([['ant'], [expect.stringContaining(original)]]);
});

test.concurrent('keeps transactions across a restart, and still requires a login', async () => {
  await using a = await RedisCopy.start('no');
  await a.send('EVAL', "redis.call('SET', 'ant', 1) redis.call('SET', 'bee', 2)", '0');
  await a.stop('SIGTERM');
  await a.boot('no');
  expect(await a.send('MGET', 'ant', 'bee')).toEqual(['1', '2']);
  await expect(send(`redis://127.0.0.1:${a.service.port}`, 'GET', 'ant')).rejects.toThrow('NOAUTH');
});

test.concurrent('starts without an alarm after a power cut has torn its last write', async () => {
  await using a = await RedisCopy.start('no');
  const tails = ['\0'.repeat(100), '*3\r\n$3\r\nSE', '*1\r\n$5\r\nMULTI\r\n*2\r\n$3\r\nDEL\r\n$3\r\nant\r\n'];
  for (const tail of tails) {
    await a.send('INCR', 'ant');
    await a.stop('SIGTERM');
    appendFileSync(a.appendedFile, tail);
    await a.boot('no');
  }
  expect([await a.send('GET', 'ant'), a.kept]).toEqual(['3', []]);
});

test.concurrent.for<[string, (file: string) => void]>([
  ['a missing manifest', (file) => rmSync(join(dirname(file), 'appendonly.aof.manifest'))],
  ['a damaged base', (file) => truncateSync(file.replace('incr.aof', 'base.rdb'), 30)],
  ['an unknown command', (file) => appendFileSync(file, '*1\r\n$3\r\nSEU\r\n')],
])('with %s, it refuses to run alone, and keeps its files as one of two copies', async ([, damage]) => {
  await using a = await RedisCopy.start('no');
  await a.send('SET', 'ant', 'precious');
  await a.stop('SIGTERM');
  damage(a.appendedFile);
  await a.service.failure();
  expect(await a.service.failure()).toContain('The data is damaged');
  await a.boot('yes');
  await a.obey(lead(null), EMPTY);
  expect(a.kept).toEqual([expect.stringContaining('precious')]);
});

test.concurrent.for([
  ['maxmemory', '1', 'memory_full', false],
  ['maxclients', '1', 'too_many_clients', false],
  ['port', '0', 'refuses', true],
] as const)(
  'with %s at %s, it reports %s until that is undone',
  async ([setting, value, fault, switches], { onTestFinished }) => {
    await using a = await RedisCopy.start('no');
    // The driver hangs up after a slow step, and could not connect again. A bare session keeps its connection.
    await a.stopAgent();
    const { port, password, volume } = a.service;
    const closing = new AbortController();
    onTestFinished(() => closing.abort());
    const admin = await connectTo({ host: '127.0.0.1', port }, { user: 'kith', password }, closing.signal);
    using session = new Session(admin, a.dyno, new FileWatch(volume), new ReserveWatch(volume));
    const until = (wanted?: string) =>
      eventually(() => session.step(null).then((seen) => (seen.fault === wanted ? seen : null)));
    const before = (await admin.send('CONFIG', 'GET', setting)) as readonly string[];
    await admin.send('CONFIG', 'SET', setting, value);
    const seen = await until(fault);
    expect([seen.tag, 'cannotWrite' in seen]).toEqual(['leading', switches]);
    await admin.send('CONFIG', 'SET', ...before);
    await until(undefined);
  },
);

test('disconnects a follower whose unsent writes exceed an eighth of the memory', async (context) => {
  const [a, b] = await twoCopies(context);
  await syncForWrites(a, 'e1');
  await b.stopAgent();
  b.isDeaf = true;
  await a.send('CONFIG', 'SET', 'appendonly', 'no');
  await a.send(
    'EVAL',
    `local big = string.rep('x', 2^20) for n = 1, 70 do redis.call('SET', 'big', big) end`,
    '0',
  );
  await eventually(() => a.service.said.includes('output buffer limits'));
});
