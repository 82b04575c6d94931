// @module-tag redis
import { randomUUID } from 'node:crypto';
import { createClient } from '@redis/client';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { addressHere } from '../../../agent/data/databases/address-here.ts';
import { inherit } from '../../../agent/data/databases/redis/inherit.ts';
import { mustBeNewEnough, Redis, usersOf } from '../../../agent/data/databases/redis/redis.ts';
import { redisAdvice } from '../../../src/lib/databases/redis/advice.ts';
import type { AddonId } from '../../../src/ids.ts';
import { freePort } from '../../helpers/free-port.ts';
import { RedisProcess, send } from './redis-process.ts';
import { RedisServer } from '../../../agent/data/databases/redis/redis-server.ts';
import { claimAlone } from '../../../agent/data/databases/redis/redis-databases.ts';
import { decideMove } from '../../../agent/data/databases/redis/move-keys.ts';

/** Never aborts: the test timeouts are enough. */
const { signal } = new AbortController();
let server: RedisProcess;

beforeAll(async () => {
  server = await RedisProcess.start();
});
afterAll(() => server[Symbol.asyncDispose]());

const newId = (): AddonId => randomUUID() as AddonId;
const secretFor = (addon: string, generation: string): string => `${addon}-secret-${generation}`;
const on = (url: string): Redis => new Redis(() => ({ server: url }), secretFor, addressHere('127.0.0.1'));

async function made(provider: Redis, uuid: AddonId): Promise<string> {
  return (await provider.provision({ uuid }, signal)).config.REDIS_URL;
}

test('repeated or concurrent provisioning creates one working database', async () => {
  const [uuid, provider] = [newId(), on(server.url)];
  const [first, second] = await Promise.all([made(provider, uuid), made(provider, uuid)]);
  expect(first).toBe(second);
  await send(first, 'SET', 'cat', 'Tom');
  expect(await made(provider, uuid)).toBe(first);
  expect(await send(first, 'GET', 'cat')).toBe('Tom');
  expect(await provider.provision({ uuid }, signal)).toMatchObject({ message: null });
  await provider.deprovision({ uuid }, signal);
});

test.for([
  [0, 0],
  [0, 2],
  [2, 0],
  [2, 2],
])('only one of two add-ons gets an empty server to itself: databases %i and %i', async (databases) => {
  await using empty = await RedisProcess.start();
  const admin = new RedisServer(empty.url, addressHere('127.0.0.1'));
  const claims = databases.map((each) => admin.with(signal, (client) => claimAlone(client, newId(), each)));
  expect((await Promise.all(claims)).filter(Boolean)).toHaveLength(1);
});

function claimZero({ url }: RedisProcess, uuid: AddonId): Promise<boolean> {
  return new RedisServer(url, addressHere('127.0.0.1')).with(signal, (admin) => claimAlone(admin, uuid, 0));
}

test('nobody shares a server while an add-on has its database 0, even if the record is evicted', async () => {
  await using own = await RedisProcess.start();
  const [uuid, provider] = [newId(), on(own.url)];
  await claimZero(own, uuid);
  const url = await made(provider, uuid);
  await send(`${url}/0`, 'SET', 'cat', 'Tom');
  expect(await send(url, 'SELECT', '0')).toBe('OK');
  for (const other of [1, 2])
    expect(redisAdvice(String(await send(`${url}/${other}`, 'PING').catch(String)))).toContain(
      'has one database',
    );
  await expect(made(provider, newId())).rejects.toThrow('Cannot share');
  await send(`${own.url}/1`, 'FLUSHDB');
  await expect(made(provider, newId())).rejects.toThrow('Cannot share');
  await provider.deprovision({ uuid }, signal);
  expect(await send(own.url, 'DBSIZE')).toBe(0);
  expect(new URL(await made(provider, newId())).pathname).toBe('/2');
});

test('no add-on gets the keys that others have left in database 0', async () => {
  await using used = await RedisProcess.start();
  await send(used.url, 'SET', 'secret', 'theirs');
  expect(await claimZero(used, newId())).toBe(false);
});

test('a URL without a path serves dumps, and stays so on a server that has lost the add-on', async () => {
  await using first = await RedisProcess.start();
  await using empty = await RedisProcess.start();
  const uuid = newId();
  await claimZero(first, uuid);
  const config = { REDIS_URL: await made(on(first.url), uuid) };
  await send(config.REDIS_URL, 'SET', 'cat', 'Tom');
  const rotated = await on(empty.url).rotate({ uuid, config, generation: 'next' }, signal);
  await on(empty.url).restore(rotated, await on(first.url).dump(config, signal), signal);
  expect(await send(`${rotated['REDIS_URL']}/0`, 'GET', 'cat')).toBe('Tom');
});

test('a move leaves the old keys if it fails, and never overwrites a copy that is in use', async () => {
  await using next = await RedisProcess.start();
  const [uuid, provider] = [newId(), on(server.url)];
  const target = new RedisServer(next.url, addressHere('127.0.0.1'));
  const url = await made(provider, uuid);
  await send(url, 'SET', 'cat', 'Tom', 'EXAT', '99999999999');
  await send(next.url, 'CONFIG', 'SET', 'maxmemory', '1');
  const failed = { uuid, config: { REDIS_URL: url }, generation: 'back' };
  await expect(provider.copyTo(target, failed, signal)).rejects.toThrow('do not fit');
  await expect(send(url, 'SET', 'cat', 'Felix')).rejects.toThrow('WRONGPASS');

  await send(next.url, 'CONFIG', 'SET', 'maxmemory', '0');
  const request = { uuid, config: await provider.rotate(failed, signal), generation: 'moved' };
  await provider.copyTo(target, request, signal);
  const { REDIS_URL: moved = '' } = await on(next.url).rotate(request, signal);
  await send(moved, 'APPEND', 'cat', 'my');
  await provider.copyTo(target, request, signal);
  expect(await send(moved, 'GET', 'cat')).toBe('Tommy');
  expect(await send(moved, 'EXPIRETIME', 'cat')).toBe(99999999999);
  await provider.deprovision({ uuid }, signal);
});

test('a move cannot both succeed and be given up', async () => {
  await new RedisServer(server.url, addressHere('127.0.0.1')).with(signal, async (admin) => {
    expect(await decideMove(admin, 'one', 'moves')).toBe(true);
    expect(await decideMove(admin, 'one', 'stays')).toBe(false);
    expect(await decideMove(admin, 'one', 'moves')).toBe(true);
  });
});

async function inheritOn({ url }: RedisProcess, database: string, mayInherit: boolean): Promise<string> {
  const heir = newId();
  const login = Object.assign(new URL(url), {
    username: usersOf(heir)[0],
    password: 'new',
    pathname: database,
  });
  await new RedisServer(url, addressHere('127.0.0.1')).with(signal, async (admin) => {
    for (const _ of ['first', 'repeated']) await inherit(admin, heir, login, () => mayInherit);
  });
  return login.href;
}

test.each(['', '/2', '/5'])(
  "an add-on inherits a restored server's keys, in its own database %s",
  async (path) => {
    await using restored = await RedisProcess.start();
    const former = await made(on(restored.url), newId());
    await send(former, 'SET', 'cat', 'Tom');
    expect(await send(await inheritOn(restored, path, true), 'GET', 'cat')).toBe('Tom');
    await expect(send(former, 'GET', 'cat')).rejects.toThrow('WRONGPASS');
  },
);

test('an add-on gets into an empty server, but inherits no keys that are forbidden or ambiguous', async () => {
  await using restored = await RedisProcess.start();
  const first = await inheritOn(restored, '/2', false);
  await send(first, 'SET', 'cat', 'Tom');
  await expect(send(await inheritOn(restored, '/2', false), 'PING')).rejects.toThrow('WRONGPASS');
  await made(on(restored.url), newId());
  await expect(send(await inheritOn(restored, '/2', true), 'PING')).rejects.toThrow('WRONGPASS');
  expect(await send(first, 'GET', 'cat')).toBe('Tom');
});

test('confines an add-on to its own database', async () => {
  const provider = on(server.url);
  const [mine, other] = [newId(), newId()];
  const [url, theirs] = [await made(provider, mine), await made(provider, other)];
  await send(theirs, 'SET', 'secret', 'theirs');
  for (const database of ['1', new URL(theirs).pathname.slice(1)]) {
    await expect(send(url, 'SELECT', database)).rejects.toThrow(/NOPERM/);
  }
  const own = new URL(url).pathname.slice(1);
  const number = new URL(theirs).pathname.slice(1);
  const refused = [
    ['FLUSHALL'],
    ['CONFIG', 'GET', '*'],
    ['ACL', 'LIST'],
    ['MONITOR'],
    ['SHUTDOWN'],
    ['CLIENT', 'LIST'],
    ['CLIENT', 'TRACKING', 'on', 'BCAST'],
    ['FUNCTION', 'FLUSH'],
    ['SCRIPT', 'FLUSH'],
    ['SCRIPT', 'DEBUG', 'SYNC'],
    ['SLOWLOG', 'GET'],
    ['MOVE', 'secret', number],
    ['SWAPDB', own, number],
    ['COPY', 'a', 'b', 'DB', number],
    ['MIGRATE', '127.0.0.1', '1', 'a', '0', '10'],
    ['REPLICAOF', 'NO', 'ONE'],
    ['MODULE', 'LIST'],
    ['SAVE'],
  ];
  for (const words of refused) await expect(send(url, ...words), words.join(' ')).rejects.toThrow(/NOPERM/);
  const script = `return redis.pcall('SELECT', ${number})`;
  await expect(send(url, 'EVAL', script, '0')).rejects.toThrow(
    /can't run this command|no permissions to run/,
  );
  expect(await send(url, 'EVAL', `return redis.call('SET', KEYS[1], 'x')`, '1', 'mine')).toBe('OK');
  expect(await send(url, 'KEYS', '*')).toEqual(['mine']);
  await send(url, 'FLUSHDB');
  expect(await send(theirs, 'GET', 'secret')).toBe('theirs');
  for (const uuid of [mine, other]) await provider.deprovision({ uuid }, signal);
});

test('old credentials work until revoked, and new ones can access the data', async () => {
  const [uuid, provider] = [newId(), on(server.url)];
  const before = await made(provider, uuid);
  await send(before, 'SET', 'cat', 'Tom');
  const rotation = { uuid, config: { REDIS_URL: before }, generation: '7' };
  const config = await provider.rotate(rotation, signal);
  const after = config['REDIS_URL'] ?? '';
  expect(after).not.toBe(before);
  expect(await provider.rotate(rotation, signal)).toEqual(config);
  expect(await send(before, 'GET', 'cat')).toBe('Tom');
  expect(await send(after, 'GET', 'cat')).toBe('Tom');

  const open = createClient({ url: before, socket: { reconnectStrategy: false } });
  const ended = new Promise((resolve) => open.on('error', resolve));
  await open.connect();
  await provider.endOthers({ uuid, config }, signal);
  await provider.endOthers({ uuid, config }, signal);
  await ended;
  await expect(send(before, 'PING')).rejects.toThrow(/WRONGPASS/);
  expect(await send(after, 'GET', 'cat')).toBe('Tom');
  await provider.endOthers({ uuid, config: {} }, signal);
  expect(await send(after, 'PING')).toBe('PONG');
  await provider.deprovision({ uuid }, signal);
});

test('deprovisioning removes the user and data, and is idempotent', async () => {
  const [uuid, provider] = [newId(), on(server.url)];
  const url = await made(provider, uuid);
  await send(url, 'SET', 'cat', 'Tom');
  await provider.deprovision({ uuid }, signal);
  await provider.deprovision({ uuid }, signal);
  await expect(send(url, 'PING')).rejects.toThrow(/WRONGPASS/);
  expect(await send(`${server.url}${new URL(url).pathname}`, 'DBSIZE')).toBe(0);
});

test('assigns distinct databases to concurrent requests, and fails when none is free', async () => {
  // Use a separate server, because this test depends on which databases are taken.
  await using own = await RedisProcess.start();
  const provider = on(own.url);
  await send(`${own.url}/5`, 'SET', 'of', 'somebody else');
  const ids = Array.from({ length: 13 }, newId);
  const urls = await Promise.all(ids.map((uuid) => made(provider, uuid)));
  const databases = new Set(urls.map((url) => new URL(url).pathname));
  expect(databases.size).toBe(13);
  expect(databases.has('/5')).toBe(false);
  await expect(made(provider, newId())).rejects.toMatchObject({
    code: 'invalid_params',
    message: 'The Redis server has no free database: it has 16, of which add-ons can use 14',
  });
  await provider.deprovision({ uuid: ids[0] ?? newId() }, signal);
  expect(new URL(await made(provider, newId())).pathname).toBe(new URL(urls[0] ?? '').pathname);
});

test('users and database assignments survive a server restart', async () => {
  await using own = await RedisProcess.start();
  const [uuid, provider] = [newId(), on(own.url)];
  const url = await made(provider, uuid);
  await own.stop();
  await expect(made(provider, uuid)).rejects.toMatchObject({ code: 'unavailable' });
  await own.up();
  expect(await send(url, 'PING')).toBe('PONG');
  expect(new URL(await made(provider, newId())).pathname).not.toBe(new URL(url).pathname);
  expect(await made(provider, uuid)).toBe(url);
});

test('reports a missing or wrong server setting without revealing the password', async () => {
  const none = new Redis(() => ({}), secretFor, addressHere('127.0.0.1'));
  await expect(made(none, newId())).rejects.toMatchObject({
    code: 'invalid_params',
    hint: expect.stringContaining('kith providers:run kith-redis') as unknown,
  });
  await expect(made(on('nonsense'), newId())).rejects.toMatchObject({ code: 'invalid_params' });
  const wrong = await failure(on(`redis://:guess@127.0.0.1:${server.port}`));
  expect(wrong).toMatchObject({ code: 'invalid_params' });
  expect(wrong.message).toMatch(/WRONGPASS/);
  const down = await failure(on(`redis://:guess@127.0.0.1:${await freePort()}`));
  expect(down).toMatchObject({ code: 'unavailable' });
  for (const { message, stack } of [wrong, down]) expect(`${message}${stack}`).not.toContain('guess');
});

async function failure(provider: Redis): Promise<Error> {
  return made(provider, newId()).then(
    () => {
      throw new Error('It worked');
    },
    (error: unknown) => error as Error,
  );
}

async function* inPieces(bytes: Buffer): AsyncGenerator<Uint8Array> {
  for (let from = 0; from < bytes.length; from += 1_000) yield bytes.subarray(from, from + 1_000);
}

test('blocks writes after the final dump, and restores it into a new add-on', async () => {
  const provider = on(server.url);
  const [old, next] = [newId(), newId()];
  const url = await made(provider, old);
  await send(url, 'SET', 'cat', 'Tom');
  await send(url, 'RPUSH', 'list', 'a', 'b');
  await send(url, 'SET', 'session', 'soon', 'PXAT', String(Date.now() + 3_600_000));
  const many = `for n = 1, 1000 do redis.call('SET', 'key \\255' .. n, '\\0\\255\\10') end`;
  await send(url, 'EVAL', many, '0');
  const dump = await provider.lastDump({ uuid: old }, signal);
  const chunks: Uint8Array[] = [];
  for await (const chunk of dump ?? []) chunks.push(chunk);
  await expect(send(url, 'SET', 'cat', 'late')).rejects.toThrow(/WRONGPASS|closed/);
  await provider.deprovision({ uuid: old }, signal);
  expect(await provider.lastDump({ uuid: old }, signal)).toBeNull();

  const restored = await made(provider, next);
  const whole = Buffer.concat(chunks);
  const cut = provider.refill({ uuid: next }, inPieces(whole.subarray(0, -5)), signal);
  await expect(cut).rejects.toThrow('it is truncated');
  // A bad checksum causes the same error as a dump from a newer server.
  const other = Buffer.from(whole);
  other.writeUInt8(other.readUInt8(other.length - 5) ^ 1, other.length - 5);
  await expect(provider.refill({ uuid: next }, inPieces(other), signal)).rejects.toMatchObject({
    code: 'invalid_params',
    message: expect.stringContaining('it comes from a newer or incompatible server') as unknown,
  });
  await provider.refill({ uuid: next }, inPieces(whole), signal);
  expect(await send(restored, 'GET', 'cat')).toBe('Tom');
  expect(await send(restored, 'LRANGE', 'list', '0', '-1')).toEqual(['a', 'b']);
  expect(Number(await send(restored, 'PTTL', 'session'))).toBeGreaterThan(0);
  expect(await send(restored, 'DBSIZE')).toBe(1_003);
  const same = `return redis.call('GET', 'key \\2557') == '\\0\\255\\10' and 1 or 0`;
  expect(await send(restored, 'EVAL', same, '0')).toBe(1);
  await provider.deprovision({ uuid: next }, signal);
});

test('rejects a server older than Redis 7 and reports its version', () => {
  const url = new URL('redis://:secret@10.0.0.7:6379');
  const infoOf = (version: string): string =>
    `# Server\r\nredis_version:${version}\r\nredis_mode:standalone\r\n`;
  expect(() => mustBeNewEnough(infoOf('6.0.16'), url)).toThrow(
    'The Redis server at "10.0.0.7:6379" is older than 7: it runs 6.0.16',
  );
  for (const version of ['7.0.15', '8.2.1', '10.0.0']) mustBeNewEnough(infoOf(version), url);
});

test('keeps pipelined replies in order, with large values, errors and a lost connection', async () => {
  const admin = await new RedisServer(server.url, addressHere('127.0.0.1')).connect(signal);
  const value = Buffer.alloc(300_000, '00ff0d0a', 'hex');
  const replies = await Promise.allSettled([
    admin.sendBytes('ECHO', value).then((echo) => value.equals(echo as Buffer)),
    admin.send('NONSENSE'),
    admin.send('EVAL', 'return {ARGV[1], false, {-7}}', '0', 'Zoë'),
    admin.send('QUIT'),
    admin.send('PING'),
  ]);
  expect(replies).toMatchObject([
    { value: true },
    { reason: { message: expect.stringMatching(/^ERR unknown/) } },
    { value: ['Zoë', null, [-7]] },
    { value: 'OK' },
    { status: 'rejected' },
  ]);
  await expect(admin.send('PING')).rejects.toThrow(/closed|ECONNRESET/);
});
