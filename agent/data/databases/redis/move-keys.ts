import { setTimeout as sleep } from 'node:timers/promises';
import { PlatformError } from '../../../../src/errors.ts';
import type { AddonId } from '../../../../src/ids.ts';
import { assign, BOOKS_DATABASE, databaseOf } from './redis-databases.ts';
import { ABSENT, entriesOf, isUnreadable, pagesOf, restoreEntry, type Entry } from './redis-dump.ts';
import type { RedisAdmin } from './redis-server.ts';
import { EVEN_IF_FULL, isReply } from './replica/server-state.ts';
import { sendUsersToFollower } from './replica/users.ts';

/** Exists on the new server from the verification of its copy until the old one is deleted. */
const COPIED = 'kith:copied';
const MOVER = 'kith-mover';
const LATE_FOLLOWER = { attemptsMax: 30, waitMs: 1_000 };
/** How much earlier a key may expire on the new server, since the clocks are compared over the network. */
const CLOCK_ERROR_MS = 2_000;
const OUTCOME_SECONDS = 30 * 24 * 3_600;
const SET_ONCE = `${EVEN_IF_FULL}
local outcome = redis.call('GET', KEYS[1]) or ARGV[1]
redis.call('SET', KEYS[1], outcome, 'EX', ${OUTCOME_SECONDS})
return outcome`;

export type KeyMove = {
  readonly uuid: AddonId;
  readonly from: RedisAdmin;
  readonly to: RedisAdmin;
  /** Ends the add-on's access to the old server. */
  readonly lockOut: () => Promise<void>;
};

/**
 * Copies an add-on's keys to the disk of its new server, and verifies them. Does nothing once the add-on has a login there.
 */
export async function moveKeys({ uuid, from, to, lockOut }: KeyMove): Promise<void> {
  await endOtherMovers(to);
  const users = (await to.send('ACL', 'USERS')) as readonly string[];
  if (users.some((user) => user.startsWith('kith_'))) return;
  if (!(await isCopied(to))) {
    const database = await databaseOf(from, uuid);
    if (database === null) throw refusal('the old server does not have its database');
    const aheadMs = await clockLeadMs(from, to);
    await lockOut();
    // Some clients have the number in their own settings, so it stays. Others never leave database 0, whose
    // copy cannot be verified, because all add-ons may write there.
    for (const each of ['0', database]) {
      await Promise.all([from.send('SELECT', each), to.send('SELECT', each)]);
      await to.send('FLUSHDB');
      for await (const entries of entriesOf(from)) await copyEntries(to, entries, aheadMs);
    }
    for await (const keys of pagesOf(from)) await verifyPage(from, to, keys);
    await assign(to, uuid, database);
  }
  await evalDurably(to, `${EVEN_IF_FULL}\nredis.call('SET', KEYS[1], 1)`, COPIED);
}

/**
 * Records how a move ends, on the old server, which both outcomes need. The ledger would accept both during a split.
 * @returns false if the other outcome came first
 */
export async function decideMove(
  old: RedisAdmin,
  move: string,
  outcome: 'moves' | 'stays',
): Promise<boolean> {
  await old.send('SELECT', BOOKS_DATABASE);
  const decided = await evalDurably(old, SET_ONCE, `kith:move:${move}`, outcome);
  // This waits for all writes of the connection.
  await sendUsersToFollower(old);
  return decided === outcome;
}

/** Redis syncs its file, with all earlier writes, before it answers. */
async function evalDurably(
  admin: RedisAdmin,
  script: string,
  key: string,
  ...words: readonly string[]
): Promise<unknown> {
  // A write that fails under `always` ends the server, so a full disk must show first.
  await admin.send('EVAL', script, '1', key, ...words);
  await admin.send('CONFIG', 'SET', 'appendfsync', 'always');
  try {
    return await admin.send('EVAL', script, '1', key, ...words);
  } finally {
    await admin.send('CONFIG', 'SET', 'appendfsync', 'everysec');
  }
}

export async function isCopied(admin: RedisAdmin): Promise<boolean> {
  await admin.send('SELECT', BOOKS_DATABASE);
  return (await admin.send('EXISTS', COPIED)) === 1;
}

export async function forgetCopy(admin: RedisAdmin): Promise<void> {
  await admin.send('SELECT', BOOKS_DATABASE);
  await admin.send('DEL', COPIED);
}

/** Two peers may have the duty. The later one closes the other's connection, which can then overwrite nothing. */
async function endOtherMovers(admin: RedisAdmin): Promise<void> {
  await admin.send('CLIENT', 'SETNAME', MOVER);
  const clients = String(await admin.send('CLIENT', 'LIST'));
  for (const [, id = ''] of clients.matchAll(new RegExp(`^id=(\\d+) .* name=${MOVER} `, 'gm')))
    await admin.send('CLIENT', 'KILL', 'ID', id, 'SKIPME', 'yes');
}

/** Turns the errors of `moveKeys` into refusals if the apps should not wait for another attempt. */
export function refuseIfLasting(error: unknown): never {
  if (isReply(error, 'OOM'))
    throw refusal(
      'they do not fit. Delete keys, or give the old server a larger dyno. The new server gets the same size',
    );
  if (isReply(error, 'MISCONF')) throw refusal('a server cannot write to its disk');
  throw isUnreadable(error) ? refusal('the new server runs an older version of Redis') : error;
}

/** How far the new server's clock is ahead. Zero unless the answers prove a difference. */
async function clockLeadMs(from: RedisAdmin, to: RedisAdmin): Promise<number> {
  const timeOf = async (admin: RedisAdmin): Promise<number> => {
    const [seconds, micros] = (await admin.send('TIME')) as readonly string[];
    return Number(seconds) * 1_000 + Math.floor(Number(micros) / 1_000);
  };
  const [before, there, after] = [await timeOf(from), await timeOf(to), await timeOf(from)];
  return there - Math.min(Math.max(there, before), after);
}

/** The copy itself can make the follower late, which must not start it all again. */
async function copyEntries(to: RedisAdmin, entries: readonly Entry[], aheadMs: number): Promise<void> {
  const shifted = entries.map((entry) =>
    entry.expiresAt === 0n ? entry : { ...entry, expiresAt: entry.expiresAt + BigInt(aheadMs) },
  );
  for (let attempt = 1; ; attempt += 1) {
    try {
      await Promise.all(shifted.map((entry) => restoreEntry(to, entry)));
      return;
    } catch (error) {
      if (!isReply(error, 'NOREPLICAS') || attempt === LATE_FOLLOWER.attemptsMax) throw error;
      await sleep(LATE_FOLLOWER.waitMs);
    }
  }
}

/** `RESTORE` has already checked the checksum of each value. */
async function verifyPage(from: RedisAdmin, to: RedisAdmin, keys: readonly Buffer[]): Promise<void> {
  if ((await to.send('EXISTS', ...keys)) === keys.length) return;
  for (const key of keys) {
    if ((await to.send('EXISTS', key)) === 1) continue;
    const leftMs = Number(await from.send('PTTL', key));
    const hasExpired = leftMs === ABSENT || (leftMs >= 0 && leftMs < CLOCK_ERROR_MS);
    if (!hasExpired) throw refusal('the copy lacks some of them');
  }
}

function refusal(found: string): PlatformError {
  return new PlatformError('invalid_params', `Cannot move the add-on's keys: ${found}`);
}
