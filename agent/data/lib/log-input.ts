import { timingSafeEqual } from 'node:crypto';
import type { AddonId } from '../../../src/ids.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';

const KEY = 'log input';
const USER = 'token';

/**
 * The URL, including credentials, to which an add-on can post log lines. The password is the add-on's sealed id, so any
 * peer can verify it and none has to store it. Only the current data key is accepted, because a removed host could
 * forge URLs with the earlier keys.
 * @param api the address of this peer's API, such as `127.0.0.1:5000`
 */
export function logInputUrl(localPeer: LocalPeer, addon: AddonId, api: string): string {
  const token = `t.${Buffer.from(localPeer.seal(addon, KEY, addon)).toString('base64url')}`;
  return `http://${USER}:${token}@${api}/logs/${addon}/input`;
}

/** Checks credentials against the current `logInputUrl`. @throws PlatformError `unavailable` without the data key */
export function mayInputLogs(
  localPeer: LocalPeer,
  addon: AddonId,
  authorization: string | undefined,
): boolean {
  const [, value = ''] = /^basic\s+(\S+)\s*$/i.exec(authorization ?? '') ?? [];
  const [, user, given = ''] =
    /^([^:]*):t\.([\w-]{1,1000})$/.exec(Buffer.from(value, 'base64').toString()) ?? [];
  // Sealing is deterministic for a given key.
  const sealed = Buffer.from(localPeer.seal(addon, KEY, addon));
  const found = Buffer.from(given, 'base64url');
  return user === USER && found.length === sealed.length && timingSafeEqual(found, sealed);
}
