/*
 * Redis replicates keys but not users. So the primary writes its users, with hashed passwords, into a key. The follower
 * applies that key when it changes, and once more before a promotion.
 *
 * A primary's ACL file may be newer than that key, or damaged. A checksum in the file, the seal, tells which.
 */

import { createHash, createHmac, randomUUID } from 'node:crypto';
import { BOOKS_DATABASE } from '../redis-databases.ts';
import type { RedisAdmin } from '../redis-server.ts';
import { EVEN_IF_FULL, readState, RECORDS, UNCONFIRMED } from './server-state.ts';

/** Disabled users that record a copy's last role in its ACL file, where `services/redis/start` can read it. */
const LED = 'kith-led';
const FOLLOWED = 'kith-followed';
const FOLLOWER_PREFIX = 'kith-follower-';
const FOLLOWER_RIGHTS = [
  '+psync',
  '+sync',
  '+replconf',
  '+ping',
  `+select|${BOOKS_DATABASE}`,
  '+srem',
  `~${UNCONFIRMED}`,
  '+hmget',
  `%R~${RECORDS}`,
  '+client|setname',
];
const ATTEMPTS_MAX = 20;
const FOLLOWER_WAIT_MS = 3_000;

const SWAP_USERS = `${EVEN_IF_FULL}
if (redis.call('HGET', KEYS[1], 'users-version') or '') ~= ARGV[1] then return 0 end
redis.call('HSET', KEYS[1], 'users-version', ARGV[2], 'users', ARGV[3])
return 1`;

export type Login = { readonly user: string; readonly password: string };

export function followerLogin(name: string, secret: string): Login {
  return { user: FOLLOWER_PREFIX + name, password: createHmac('sha256', secret).update(name).digest('hex') };
}

/** Makes `login` the only follower that can connect. Deleting a user also closes its connections. */
export async function admitFollower(admin: RedisAdmin, login: Login | null): Promise<void> {
  const users = await userNames(admin);
  const stale = users.filter((user) => user === FOLLOWED || (isFollower(user) && user !== login?.user));
  if (login === null && stale.length === 0) return;
  await admin.send('ACL', 'SETUSER', LED);
  if (stale.length > 0) await admin.send('ACL', 'DELUSER', ...stale);
  if (login !== null) {
    await admin.send('ACL', 'SETUSER', login.user, 'reset', 'on', `>${login.password}`, ...FOLLOWER_RIGHTS);
  }
  // A restart drops the logins anyway, and a full disk must not block a change of follower.
  if (!users.includes(LED) || users.includes(FOLLOWED)) await admin.send('ACL', 'SAVE');
}

export async function markAsFollower(admin: RedisAdmin): Promise<void> {
  await admin.send('ACL', 'SETUSER', FOLLOWED);
  await admin.send('ACL', 'DELUSER', LED, ...(await userNames(admin)).filter(isFollower));
  await admin.send('ACL', 'SAVE');
}

/** Null if the server never had a follower, or its ACL file is damaged. */
export async function lastRole(admin: RedisAdmin): Promise<'led' | 'followed' | null> {
  const users = await userNames(admin);
  if (users.includes(FOLLOWED)) return 'followed';
  return users.includes(LED) ? 'led' : null;
}

/** Resolves once a change of users would survive a failover. Does nothing on a server that never had a follower. */
export async function sendUsersToFollower(admin: RedisAdmin): Promise<void> {
  if ((await lastRole(admin)) === null) return;
  await admin.send('SELECT', BOOKS_DATABASE);
  // WAIT covers only the writes of this connection.
  await recordUsers(admin, 'always');
  if ((await readState(admin)).followersNeeded === 0) return;
  if ((await admin.send('WAIT', '1', String(FOLLOWER_WAIT_MS))) === 0) {
    throw new Error('its follower did not confirm the change of users');
  }
}

/** Compares and swaps, because the driver and the providers of several peers may do this at once. */
export async function recordUsers(admin: RedisAdmin, when: 'always' | 'if-changed'): Promise<void> {
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt += 1) {
    const [records, rules] = await Promise.all([
      admin.send('HMGET', RECORDS, 'users-version', 'users'),
      allRules(admin),
    ]);
    const [version, recorded] = records as readonly (string | null)[];
    const users = shared(rules).join('\n');
    if (when === 'if-changed' && users === recorded) return seal(admin, rules);
    if ((await admin.send('EVAL', SWAP_USERS, '1', RECORDS, version ?? '', randomUUID(), users)) === 1)
      return seal(admin, rules);
  }
  throw new Error('its users keep changing');
}

/** Brings back the recorded users, unless the ACL file was whole. Other users stay, because they may be newer. */
export async function mendUsers(admin: RedisAdmin): Promise<void> {
  if (!isSealed(await allRules(admin))) await applyUsers(admin, 'keep');
}

/** Makes the users match the record. */
export async function applyUsers(admin: RedisAdmin, others: 'delete' | 'keep' = 'delete'): Promise<void> {
  const recorded = await admin.send('HGET', RECORDS, 'users');
  if (typeof recorded !== 'string') return;
  const wanted = recorded.split('\n').filter((rule) => rule !== '');
  const names = new Set(wanted.map(nameIn));
  const present = shared(await allRules(admin));
  const changes = [
    ...present
      .filter((rule) => others === 'delete' && !names.has(nameIn(rule)))
      .map((rule) => ['DELUSER', nameIn(rule)]),
    ...wanted
      .filter((rule) => !present.includes(rule))
      .map((rule) => ['SETUSER', nameIn(rule), 'reset', ...rule.split(' ').slice(2)]),
  ];
  if (changes.length === 0) return;
  await Promise.all([...changes, ['SAVE']].map((words) => admin.send('ACL', ...words)));
}

async function seal(admin: RedisAdmin, rules: readonly string[]): Promise<void> {
  if (isSealed(rules)) return;
  await admin.send('ACL', 'SETUSER', LED, 'reset', sealOf(rules));
  // A full disk must not block a switch.
  await admin.send('ACL', 'SAVE').catch(() => undefined);
}

function isSealed(rules: readonly string[]): boolean {
  return rules.some((rule) => nameIn(rule) === LED && rule.includes(sealOf(rules)));
}

/** Has the form of a hashed password. */
function sealOf(rules: readonly string[]): string {
  // Redis 7.0 lists a user's rights in another order after each start.
  const words = shared(rules).map((rule) => rule.split(' ').toSorted());
  return `#${createHash('sha256').update(JSON.stringify(words)).digest('hex')}`;
}

async function allRules(admin: RedisAdmin): Promise<readonly string[]> {
  return (await admin.send('ACL', 'LIST')) as readonly string[];
}

/** Leaves out the administrator, whose password differs between the copies while a change is deployed. */
function shared(rules: readonly string[]): readonly string[] {
  const local = ['default', 'kith', LED, FOLLOWED];
  return rules.filter((rule) => !local.includes(nameIn(rule)) && !isFollower(nameIn(rule)));
}

async function userNames(admin: RedisAdmin): Promise<readonly string[]> {
  return (await admin.send('ACL', 'USERS')) as readonly string[];
}

function nameIn(rule: string): string {
  return rule.split(' ', 2)[1] ?? '';
}

function isFollower(user: string): boolean {
  return user.startsWith(FOLLOWER_PREFIX);
}
