/*
 * A fence keeps the dynos of an isolated copy from other apps' internal ports. Add-ons share their server's port with the
 * original's, so there the router reads the user's name in the client's first bytes. It must end TLS for that
 * (agent/network/router/ports/copy-login.ts), and the kernel's shortcuts leave these dynos out.
 *
 * This guards against a file that holds the original's login. It is not meant for a client that changes its user later:
 * its author could use the password from any other app. All texts here have one character per byte.
 */
import type { AppId } from '../../../ids.ts';
import type { DatabaseEngine } from '../../../lib/databases/engines.ts';

/** `users` lack the suffix that changes with each rotation. */
export type LoginRule = { readonly engine: DatabaseEngine; readonly users: readonly string[] };

export type Fence = {
  /** The apps whose internal ports are open, beginning with the dyno's. */
  readonly apps: readonly AppId[];
  /** The ports of add-ons, by number. Null for a provider whose protocol Kith does not know. */
  readonly addons: Readonly<Record<string, LoginRule | null>>;
};

export const FENCE_REASON = 'This app is an isolated copy, and may only log in to its own add-ons';

const OPENING_BYTES_MAX = 16_384;
const POSTGRESQL_CANCEL = '\x04\xd2\x16\x2e';
/** The header, capabilities, largest packet, character set and filler of a HandshakeResponse41. */
const MYSQL_USER_AT = 36;

/** Null stands for a request that needs no login, and undefined for bytes that do not tell yet. */
type FindUser = (opening: string) => string | null | undefined;

const PROTOCOLS: Readonly<Record<DatabaseEngine, { readonly userIn: FindUser; readonly refusal: string }>> = {
  postgresql: {
    userIn(opening) {
      if (opening.length < 8 || opening.length < bytesOf(opening).readUInt32BE()) return undefined;
      if (opening.startsWith(POSTGRESQL_CANCEL, 4)) return null;
      const words = opening.slice(8, bytesOf(opening).readUInt32BE()).split('\0');
      return words.findLast((_, at) => at % 2 === 1 && words[at - 1] === 'user') ?? '';
    },
    refusal: postgresqlError(`SFATAL\0VFATAL\0C28000\0M${FENCE_REASON}\0\0`),
  },
  mysql: {
    userIn(opening) {
      if (opening.length < 4 || opening.length < 4 + bytesOf(opening).readUIntLE(0, 3)) return undefined;
      return opening.slice(MYSQL_USER_AT).split('\0', 1)[0] ?? '';
    },
    // Error 1045, "access denied", as the third packet of the handshake.
    refusal: mysqlPacket(2, `\xff\x15\x04#28000${FENCE_REASON}`),
  },
  redis: {
    // The password names its user too, and the server refuses all that comes before a login.
    userIn: (opening) => /kith_[0-9a-f]{32}/.exec(opening)?.[0],
    refusal: `-WRONGPASS ${FENCE_REASON}\r\n`,
  },
};

export function withoutRotation(user: string): string {
  return user.replace(/_[ab]$/, '');
}

/** While the verdict is `partial`, the bytes may pass, because they cannot log in yet. */
export function judgeLogin({ engine, users }: LoginRule, opening: string): 'partial' | 'own' | 'other' {
  const user = PROTOCOLS[engine].userIn(opening);
  if (user === undefined) return opening.length < OPENING_BYTES_MAX ? 'partial' : 'other';
  return user === null || users.includes(withoutRotation(user)) ? 'own' : 'other';
}

export function loginRefusal({ engine }: LoginRule): Buffer {
  return bytesOf(PROTOCOLS[engine].refusal);
}

/** Clears CLIENT_SSL in a MySQL server's first packet. A client that asks for TLS anyway names no user, and is refused. */
export function greetingWithoutTls(greeting: Buffer): Buffer {
  // The version's end is followed by the connection's id, 8 random bytes, a filler and the capabilities.
  const at = greeting.indexOf(0, 5) + 15;
  if (greeting[4] !== 10 || at < 15 || at >= greeting.length) return greeting;
  const changed = Buffer.from(greeting);
  changed.writeUInt8(greeting.readUInt8(at) & ~0x08, at);
  return changed;
}

function bytesOf(text: string): Buffer {
  return Buffer.from(text, 'latin1');
}

/** The fields must be shorter than 252 bytes. */
function postgresqlError(fields: string): string {
  return `E\0\0\0${String.fromCharCode(fields.length + 4)}${fields}`;
}

function mysqlPacket(sequence: number, body: string): string {
  return String.fromCharCode(body.length, 0, 0, sequence) + body;
}
