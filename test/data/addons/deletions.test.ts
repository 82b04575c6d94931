import { Readable } from 'node:stream';
import { expect, test, vi } from 'vitest';
import { AddonWorker } from '../../../agent/data/addons/addon-worker.ts';
import { LastDumps } from '../../../agent/data/addons/last-dumps.ts';
import { AgentRedisServers } from '../../../agent/data/databases/redis/agent-redis-servers.ts';
import { moveKeys } from '../../../agent/data/databases/redis/move-keys.ts';
import { RedisServer } from '../../../agent/data/databases/redis/redis-server.ts';
import { Redis } from '../../../agent/data/databases/redis/redis.ts';
import { SyncGuard } from '../../../agent/data/databases/redis/replica/sync-guard.ts';
import { Upstream } from '../../../agent/data/databases/redis/replica/upstream.ts';
import { nextServerId } from '../../../src/data/databases/redis/extra-servers.ts';
import { PASSWORD_VAR, PROVIDER_VAR, SERVER_TYPE, serverUrl } from '../../../src/lib/databases/servers.ts';
import { PlatformError } from '../../../src/errors.ts';
import { FileBlobs } from '../../api/file-blobs.ts';
import { eventually } from '../../helpers/eventually.ts';
import { addonAt, addonId, createAddon, settleAddon } from '../../ledger/addon-builders.ts';
import { blobId, sealed } from '../../ledger/builders.ts';
import { B, REF, testDir, volumeStage } from '../volumes/volume-stage.ts';

test('a database is dropped only after its dump is stored, offered to another host, and recorded', async () => {
  const [{ ledger, parts }, blobs] = [volumeStage(), new FileBlobs(await testDir())];
  for (const command of [createAddon(), settleAddon(1, 'provisioned')]) ledger.run(command);
  ledger.run({ type: 'addon.destroy', app: REF.app, addon: addonId(1), force: true, reason: null });
  vi.spyOn(blobs, 'write').mockRejectedValueOnce(new Error('The disk is full'));
  const replicate = vi.spyOn(blobs, 'replicate');
  const atDrop: unknown[] = [];
  const provider = {
    lastDump: vi.fn(async () => [Buffer.from('rows')]).mockRejectedValueOnce(new Error('The server is down')),
    deprovision: async () =>
      void atDrop.push(addonAt(ledger).dump?.stored?.archive, replicate.mock.calls.length),
  };
  let attemptsLeft = 5;
  Object.assign(parts.localPeer, { when: async () => expect((attemptsLeft -= 1)).toBeGreaterThan(0) });
  const dumps = new LastDumps({ ...parts, blobs, holders: () => [], others: () => [B] });
  await new AddonWorker({ ...parts, dumps, addons: { providerOf: () => provider } } as never).work(
    { key: addonId(1) } as never,
    parts.closing,
  );
  expect(atDrop).toEqual([blobId('rows'), 1]);
});

test.for(['is cut off', 'then hears of its success'])(
  'an overdue add-on stays if its worker %s',
  async (fate) => {
    const { ledger, parts } = volumeStage();
    ledger.run(createAddon());
    using _ = vi.spyOn(Date, 'now').mockReturnValue(addonAt(ledger).createdAt + 13 * 3_600_000);
    const end = new AbortController();
    const catchUp = async () => {
      end.abort(new Error('Asked once'));
      if (fate !== 'is cut off') ledger.run(settleAddon(1, 'provisioned'));
      return [{ verdict: 'alive' }, { verdict: fate === 'is cut off' ? 'down' : 'alive' }];
    };
    Object.assign(parts.localPeer, { catchUp });
    const work = new AddonWorker(parts as never).work({ key: addonId(1) } as never, end.signal);
    await expect(work).rejects.toThrow('Asked once');
    expect(addonAt(ledger).state).toMatch(/^provision/);
  },
);

test.for<{
  when: string;
  lacks?: boolean | null;
  mayRebuild?: boolean;
  areFilesStill?: boolean;
  says?: string;
  may: boolean;
}>([
  { when: 'the primary has all its writes', lacks: false, mayRebuild: false, may: true },
  { when: 'its own writes are kept', may: true },
  { when: 'the primary does not answer', lacks: null, may: false },
  { when: 'it is in sync and has more', mayRebuild: false, may: false },
  { when: 'its files are changing', areFilesStill: false, may: false },
  { when: 'keeping its writes fails', says: 'No space left', may: false },
])(
  'a Redis follower may be overwritten if $when: $may',
  async ({ lacks = true, mayRebuild = true, areFilesStill = true, says = 'kept', may }) => {
    using _ = vi
      .spyOn(Upstream.prototype, 'lacks')
      .mockImplementation(async () => lacks ?? Promise.reject(new Error('Away')));
    using guard = new SyncGuard(
      { exec: async () => ({ stdio: Readable.from([says]) }) } as never,
      {} as never,
    );
    const state = {
      isComplete: true,
      areFilesStill,
      stamp: { timeline: 'a', number: 5, changes: 1 },
    } as never;
    const consents = () => guard.consents({ tag: 'follow', name: 'f', mayRebuild }, state);
    expect(await consents()).toBe(lacks === false);
    await eventually(() => !guard.isKeeping);
    expect(await consents()).toBe(may);
  },
);

test.for([
  ['has a login', { ACL: ['kith_login'], EXISTS: 0 }],
  ['has a verified copy', { ACL: [], EXISTS: 1 }],
] as const)('a move of Redis keys does not empty a server that %s', async ([, replies]) => {
  const send = vi.fn(async (command: string) => (replies as Record<string, unknown>)[command]);
  await moveKeys({ uuid: addonId(1), from: {} as never, to: { send } as never, lockOut: async () => {} });
  expect(send).not.toHaveBeenCalledWith('FLUSHDB');
});

test('a move of Redis keys locks the app out first, and fails if the copy lacks a key', async () => {
  const replies: Record<string, unknown> = { ACL: [], EXISTS: 0, HGET: '2', TIME: ['0', '0'], PTTL: -1 };
  const steps: string[] = [];
  const pages = [[], [], ['missed']];
  const server = {
    send: async (command: string) => replies[command],
    sendBytes: async (command: string) => {
      steps.push(command);
      return ['0', pages.shift()];
    },
  } as never;
  const lockOut = async () => void steps.push('lock out');
  await expect(moveKeys({ uuid: addonId(1), from: server, to: server, lockOut })).rejects.toThrow(
    'the copy lacks',
  );
  expect(steps[0]).toBe('lock out');
});

test.for<{
  when: string;
  port?: number;
  works?: boolean;
  isCopied?: boolean;
  isFollowed?: boolean;
  gone: string;
}>([
  { when: 'it has succeeded', gone: 'the old keys' },
  { when: 'it has failed', port: 1, gone: 'the new server' },
  { when: 'the old URL does not work', port: 1, works: false, gone: 'nothing' },
  { when: 'the new URL does not work', works: false, gone: 'nothing' },
  { when: 'the copy is not verified', isCopied: false, gone: 'nothing' },
  { when: 'the follower is not in sync', isFollowed: false, gone: 'nothing' },
])(
  "the end of a Redis add-on's move deletes $gone if $when",
  async ({ port = 2, works = true, isCopied = true, isFollowed = true, gone }) => {
    const { ledger, parts } = volumeStage();
    const config = new Map([['REDIS_URL', serverUrl('redis', 'secret', port)]]);
    const addon = { id: addonId(1), service: 'kith-redis', from: null, config } as never;
    const apps = new Map(
      [REF.app, nextServerId(ledger.view, addon)].map((id, at) => [
        id,
        {
          id,
          config: new Map([PROVIDER_VAR, PASSWORD_VAR].map((key) => [key, { value: 'secret' }])),
          ports: new Map([[SERVER_TYPE, { number: at + 1 }]]),
        },
      ]),
    );
    let deleted = 'nothing';
    using spies = new DisposableStack();
    spies
      .use(vi.spyOn(Redis.prototype, 'count'))
      .mockImplementation(async () => (works ? (0 as never) : Promise.reject(new Error('Disabled'))));
    spies
      .use(vi.spyOn(Redis.prototype, 'deprovision'))
      .mockImplementation(async () => void (deleted = 'the old keys'));
    spies.use(vi.spyOn(RedisServer.prototype, 'whileAnswering')).mockResolvedValue(isCopied);
    const localPeer = {
      view: () => ({ ...ledger.view, apps }),
      open: (_owner: string, _key: string, value: string) => value,
      when: async () => isFollowed,
      command: async () => (deleted = 'the new server'),
    };
    const servers = new AgentRedisServers({
      localPeer,
      addons: { serverApp: () => REF.app, configOf: () => ({}) },
    } as never);
    await servers
      .endMove(addon, parts.closing)
      .catch((error: unknown) => expect(String(error)).toMatch(/Disabled|not in sync/));
    expect(deleted).toBe(gone);
  },
);

test.for([
  ['is refused', true, 'invalid_params', false],
  ['is refused after another peer has succeeded', false, 'invalid_params', true],
  ['gets no answer', false, 'unavailable', false],
] as const)(
  'a new Redis add-on loses its server if the request %s: %s',
  async ([, isRemoved, code, isOvertaken]) => {
    const { ledger, parts } = volumeStage();
    ledger.run(createAddon(1, { service: 'kith-redis' }));
    using _ = vi.spyOn(Date, 'now').mockReturnValue(addonAt(ledger).createdAt);
    const end = new AbortController();
    Object.assign(parts.localPeer, {
      open: () => '{}',
      seal: () => sealed('token'),
      when: async () => end.abort(),
    });
    const provision = async () => {
      if (isOvertaken) ledger.run(settleAddon(1, 'provisioned'));
      end.abort(new Error('Asked once'));
      throw new PlatformError(code, 'No');
    };
    const remove = vi.fn(async () => true);
    const worker = new AddonWorker({
      ...parts,
      addons: { providerOf: () => ({ provision }), tokens: { make: () => ({}) } },
      servers: { startsFor: () => false },
      redisServers: { prepare: async () => null, remove },
    } as never);
    await expect(worker.work({ key: addonId(1) } as never, end.signal)).rejects.toThrow('Asked once');
    expect(remove).toHaveBeenCalledTimes(Number(isRemoved));
  },
);
