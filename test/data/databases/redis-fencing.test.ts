/* What the driver tells a server in each state. `test/data/services/redis-replica.test.ts` runs it with real servers. */
import { setImmediate as turn } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import { Session } from '../../../agent/data/databases/redis/replica/session.ts';
import { Upstream } from '../../../agent/data/databases/redis/replica/upstream.ts';
import { followerLogin, sendUsersToFollower } from '../../../agent/data/databases/redis/replica/users.ts';
import type { Order } from '../../../src/data/roles/replica-types.ts';

type Fields = Record<string, string | number>;

const LEAD = { tag: 'lead', follower: 'b', waits: true, flushes: false, isTakeover: true } as const;
const FOLLOW = { tag: 'follow', name: 'b', mayRebuild: true } as const;
const PRIMARY = { role: 'master', slave0: 'state=online,offset=9,lag=0' };
const STREAMING = { master_port: 1, master_link_status: 'up' };
const PROMOTE = 'REPLICAOF NO ONE';
const DEMOTE = 'REPLICAOF 127.0.0.1 0';

/** By default, an idle and complete follower whose primary has been silent for a minute. */
function server(change: Fields = {}) {
  const info: Fields = {
    role: 'slave',
    master_port: 0,
    master_link_down_since_seconds: 60,
    master_repl_offset: 9,
    repl_backlog_active: 1,
    aof_enabled: 1,
    aof_last_write_status: 'ok',
    aof_pending_bio_fsync: 0,
    run_id: 'run',
    sync_full: 1,
    ...change,
  };
  /** By the start of a command. */
  const replies: Record<string, unknown> = {
    HMGET: [null, null, 'b-run-1', 'line:7'],
    SCARD: 0,
    'CONFIG GET': ['', '1'],
    'ACL USERS': ['kith-followed', 'kith-follower-former'],
    'ACL LIST': [],
    'HGET kith:replication users': 'user blog on',
    EVAL: 1,
    WAIT: 0,
  };
  const sent: string[] = [];
  const send = async (...words: readonly unknown[]) => {
    const line = words.map(String).join(' ');
    sent.push(line);
    if (words[0] === 'INFO')
      return Object.entries(info)
        .map((field) => field.join(':'))
        .join('\n');
    return Object.entries(replies).find(([start]) => line.startsWith(start))?.[1] ?? null;
  };
  const admin = { send, sendBytes: send };
  const files = { step: () => {}, areLost: false };
  const reserve = { step: () => {}, problem: null };
  const dyno = { address: () => null, secret: 'secret', upstream: { host: 'primary.invalid', port: 1 } };
  const session = new Session(admin, dyno as never, files as never, reserve as never);
  const primary = {
    lacks: vi.spyOn(Upstream.prototype, 'lacks').mockResolvedValue(true),
    confirm: vi.spyOn(Upstream.prototype, 'confirm').mockResolvedValue(),
    tellStored: vi.spyOn(Upstream.prototype, 'tellStored').mockResolvedValue(),
  };
  let nowMs = 0;
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
  onTestFinished(() => {
    session[Symbol.dispose]();
    for (const spy of [clock, ...Object.values(primary)]) spy.mockRestore();
  });
  /** Takes steps two seconds apart, and returns the last observation. */
  const step = async (order: Order, count = 1): Promise<unknown> => {
    nowMs += 2_000;
    const seen = await session.step(order);
    await turn();
    return count > 1 ? step(order, count - 1) : seen;
  };
  return { admin, info, replies, files, primary, sent, step };
}

test.for<[string, Fields]>([
  ['its primary may still acknowledge writes', { master_link_down_since_seconds: 4 }],
  ['it has only a part of the data', { loading: 1 }],
])('a follower does not take over while %s', async ([, change]) => {
  const { sent, step } = server(change);
  await step(LEAD);
  expect(sent).not.toContain(PROMOTE);
});

test('before its first write, a new primary has the users, drops the former follower and waits for the new one', async () => {
  const { sent, step } = server();
  await step(LEAD);
  expect(sent.slice(0, sent.indexOf(PROMOTE) + 1)).toEqual(
    expect.arrayContaining([
      'ACL SETUSER blog reset on',
      'ACL DELUSER kith-followed kith-follower-former',
      'CONFIG SET min-replicas-to-write 1 min-replicas-max-lag 2',
    ]),
  );
});

test('a primary stops writes at once, and steps down only when its follower has them', async () => {
  const { replies, sent, step } = server(PRIMARY);
  await step({ tag: 'idle' });
  expect(sent).toEqual(
    expect.arrayContaining(['CONFIG SET min-replicas-to-write 1000', 'CLIENT KILL TYPE normal']),
  );
  expect(sent).not.toContain(DEMOTE);
  replies['WAIT'] = 1;
  await step({ tag: 'idle' });
  expect(sent).toContain(DEMOTE);
});

test('a follower counts only after it has confirmed the last full sync, and has all earlier writes', async () => {
  const { info, replies, step } = server({ ...PRIMARY, sync_full: 2, master_repl_offset: 10 });
  expect(await step(LEAD)).toMatchObject({ link: null });
  [info['sync_full'], replies['SCARD']] = [1, 1];
  expect(await step(LEAD)).toMatchObject({ link: null });
  replies['SCARD'] = 0;
  expect(await step(LEAD)).toMatchObject({ link: { isCaughtUp: false } });
  info['slave0'] = 'state=online,offset=10,lag=0';
  expect(await step(LEAD)).toMatchObject({ link: { isCaughtUp: true } });
  expect(await step({ ...LEAD, waits: false })).toMatchObject({ link: { isCaughtUp: false } });
});

test('a primary stops acknowledging writes that its follower does not receive', async () => {
  const { sent, step } = server({ ...PRIMARY, master_repl_offset: 10 });
  await step(LEAD, 4);
  expect(sent).toContain('CLIENT KILL TYPE replica');
});

test('a primary confirms only a stamp that is on both disks', async () => {
  const { info, replies, step } = server({ ...PRIMARY, aof_pending_bio_fsync: 1 });
  replies['CLIENT LIST'] = 'id=1 fd=2 name=kith-stored-5 user=kith-follower-b ';
  expect(await step(LEAD, 3)).not.toHaveProperty('link.confirmed');
  info['aof_pending_bio_fsync'] = 0;
  expect(await step(LEAD, 3)).toHaveProperty('link.confirmed', 2 * 5);
});

test('a follower confirms a full sync or a stamp only once it is on disk', async () => {
  const { info, replies, primary, step } = server({ ...STREAMING, aof_rewrite_in_progress: 1 });
  replies['SCARD'] = 1;
  await step(FOLLOW, 4);
  expect(primary.confirm).not.toHaveBeenCalled();
  info['aof_rewrite_in_progress'] = 0;
  await step(FOLLOW, 3);
  expect(primary.confirm).toHaveBeenCalledWith('b-run-1');
  expect(primary.tellStored.mock.calls).toEqual([[0], [0], [7]]);
});

test('a follower knows its password only from the proof that the primary has its writes until it connects', async () => {
  const { info, primary, sent, step } = server({ master_port: 1 });
  const { password } = followerLogin('b', 'secret');
  await step(FOLLOW, 2);
  expect(sent.join()).not.toContain(password);
  primary.lacks.mockResolvedValue(false);
  await step(FOLLOW);
  expect(sent.join()).toContain(password);
  Object.assign(info, STREAMING);
  await step(FOLLOW);
  expect(sent.findLast((line) => line.includes('masterauth'))).not.toContain(password);
});

test('a copy that may not be replaced does not connect if it needs a full sync', async () => {
  const { sent, step } = server({ repl_backlog_active: 0 });
  await step({ ...FOLLOW, mayRebuild: false });
  expect(sent.join()).not.toContain('REPLICAOF');
});

test('a follower hangs up on a silent primary', async () => {
  const { sent, step } = server({ ...STREAMING, master_last_io_seconds_ago: 3 });
  await step(FOLLOW, 2);
  expect(sent.at(-1)).toBe('CLIENT KILL TYPE master');
});

test('a server without files gives up its memory only if it may, and the primary has all of it', async () => {
  const { files, primary, sent, step } = server();
  files.areLost = true;
  await step(FOLLOW);
  primary.lacks.mockResolvedValue(false);
  await step({ ...FOLLOW, mayRebuild: false });
  expect(sent.join()).not.toContain('SHUTDOWN');
  await step(FOLLOW);
  expect(sent.join()).toContain('SHUTDOWN');
});

test('a change of users fails unless the follower confirms it', async () => {
  await expect(sendUsersToFollower(server(PRIMARY).admin)).rejects.toThrow('did not confirm');
});
