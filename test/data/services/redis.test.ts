// @module-tag redis
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { send } from '../addons/redis-process.ts';
import { eventually } from '../../helpers/eventually.ts';
import { ServiceProcess } from './service-process.ts';

const WAIT = { withinMs: 60_000, everyMs: 50 };
let service: ServiceProcess;

beforeAll(async () => {
  service = await ServiceProcess.make('redis');
});
afterAll(() => service[Symbol.asyncDispose]());

function urlOf(password = service.password, port = service.port): string {
  return `redis://kith:${encodeURIComponent(password)}@127.0.0.1:${port}`;
}

function answers(port = service.port): Promise<unknown> {
  return eventually(() => send(urlOf(service.password, port), 'PING'), WAIT);
}

test('refuses to start without a volume', async () => {
  service.unmount();
  expect(await service.failure()).toContain('There is no volume');
  service.mount();
});

test('initializes an empty volume and requires a password', async () => {
  service.start();
  await answers();
  await send(urlOf(), 'SET', 'ant', '1');
  await expect(send(urlOf('another'), 'PING')).rejects.toThrow(/WRONGPASS/);
  await expect(send(`redis://127.0.0.1:${service.port}`, 'PING')).rejects.toThrow(/NOAUTH/);
  expect(service.said).not.toContain(service.password);
  expect(readFileSync(join(service.volume, 'redis', 'users.acl'), 'utf8')).not.toContain(service.password);
});

test('rejects writes instead of evicting keys when full', async () => {
  const memory = String(await send(urlOf(), 'INFO', 'memory'));
  expect(memory).toContain('maxmemory_policy:noeviction');
  expect(memory).toContain(`maxmemory:${307 * 2 ** 20}`);
});

test('keeps data and users across a restart, and applies a changed password', async () => {
  await send(urlOf(), 'ACL', 'SETUSER', 'guest', 'on', '>guest', '~*', '+get');
  await send(urlOf(), 'ACL', 'SAVE');
  expect(await service.stop()).toBe(0);
  const before = service.password;
  service.password = 'new';
  service.start();
  await answers();
  await expect(send(urlOf(before), 'PING')).rejects.toThrow(/WRONGPASS/);
  expect(await send(`redis://guest:guest@127.0.0.1:${service.port}`, 'GET', 'ant')).toBe('1');
});

test('keeps written data after a kill and removes partial files', async () => {
  await send(urlOf(), 'SET', 'bee', '2');
  // Make loading take a noticeable time, during which no client may be rejected.
  await send(urlOf(), 'EVAL', `for n = 1, 100000 do redis.call('SET', 'key' .. n, n) end`, '0');
  // While the disk is busy, Redis responds before it writes its append-only buffer.
  const isWritten = async (): Promise<boolean> =>
    String(await send(urlOf(), 'INFO', 'persistence')).includes('aof_buffer_length:0');
  await eventually(isWritten, WAIT);
  const half = join(service.volume, 'redis', 'temp-rewriteaof-7.aof');
  writeFileSync(half, 'half');
  await service.stop('SIGKILL');
  service.start();
  await service.opened();
  expect(await send(urlOf(), 'GET', 'bee')).toBe('2');
  expect(existsSync(half)).toBe(false);
});

test('makes a second server wait for the data lock', async () => {
  await using second = await ServiceProcess.make('redis');
  second.mountThatOf(service);
  second.start();
  await send(urlOf(), 'SET', 'cat', '3');
  expect(second.said).toBe('');
  expect(await service.stop()).toBe(0);
  await answers(second.port);
  expect(await send(urlOf(service.password, second.port), 'GET', 'cat')).toBe('3');
  expect(await second.stop()).toBe(0);
});
