import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { access, constants, mkdir, stat } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { replaceFileSync } from '../../outside/replace.ts';
import { PlatformError } from '../../src/errors.ts';
import type { Ledger } from '../../src/ledger/ledger.ts';
import { createSigner } from '../../src/ledger/signing.ts';
import { readSecretFile } from '../lib/files/secret-file.ts';
import { hasCode } from '../lib/files/system-calls.ts';
import { mayChangeOwners } from '../lib/processes/capabilities.ts';
import { keepSpare, readSpare, sparePath } from '../hosts/lib/spare-file.ts';
import { noteKeyOrigin } from './joining/key-origin.ts';
import { unlessMissing } from '../lib/files/disk.ts';

/** Paths in a peer's data directory. */
export type DataDir = {
  readonly path: string;
  readonly store: string;
  readonly spareRecords: string;
  readonly snapshots: string;
  /** Names the received ops that are being folded. */
  readonly arriving: string;
  readonly blobs: string;
  readonly leases: string;
  readonly logs: string;
  readonly token: string;
  readonly socket: string;
  readonly grant: string;
};

/** The longest socket path in the data directory. A Unix socket address holds at most 107 bytes. */
const LONGEST_SOCKET = join('keeper', 'keeper.sock');
const SOCKET_BYTES_MAX = 107;
const SEED_BYTES = 32;

/** Creates the data directory if needed, readable only by its owner. */
export async function openDataDir(path: string): Promise<DataDir> {
  const hint = 'Choose another directory with --data DIR';
  const bytesMax = SOCKET_BYTES_MAX - LONGEST_SOCKET.length - 1;
  if (Buffer.byteLength(path) > bytesMax) {
    const found = `its path is ${Buffer.byteLength(path)} bytes long, but Unix sockets limit it to ${bytesMax}`;
    throw new PlatformError('bad_request', `Cannot use the data directory "${path}": ${found}`, { hint });
  }
  const at = (name: string): string => join(path, name);
  try {
    await makeFolder(path);
    await access(path, constants.R_OK | constants.W_OK | constants.X_OK).catch((error: unknown) => {
      // access(2) ignores the service's capabilities.
      if (!hasCode(error, ['EACCES']) || !mayChangeOwners()) throw error;
    });
    // An existing data directory may be world-readable, but the store must not be. Other parts create their own
    // folders.
    await makeFolder(at('store'));
  } catch (cause) {
    const { message } = cause as Error;
    throw new PlatformError('internal', `Cannot use the data directory "${path}": ${message}`, {
      hint,
      cause,
    });
  }
  return {
    path,
    store: at('store'),
    spareRecords: sparePath(path, 'records'),
    arriving: at('arriving'),
    snapshots: at('snapshots'),
    blobs: at('blobs'),
    leases: at('leases'),
    logs: at('logs'),
    token: at('token'),
    socket: at('kith.sock'),
    grant: at('join-grant'),
  };
}

/** Avoids Node's `recursive` option, which loops forever on file systems that cannot create folders (/proc). */
async function makeFolder(path: string): Promise<void> {
  try {
    await mkdir(path, { mode: 0o700 });
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'EEXIST') return;
    if (code !== 'ENOENT' || existsSync(dirname(path))) throw error;
    await makeFolder(dirname(path));
    await mkdir(path, { mode: 0o700 });
  }
}

export function writeSeed(dir: string, seed: Uint8Array): void {
  replaceFileSync(join(dir, 'key'), `${Buffer.from(seed).toString('hex')}\n`);
}

/** Writes a deleted key again. An absent store means that the whole directory is going. */
export async function keepSeed({ path, store }: DataDir, seed: Uint8Array): Promise<boolean> {
  const has = async (file: string): Promise<boolean> => (await unlessMissing(stat(file))) !== null;
  if ((await has(join(path, 'key'))) || !(await has(join(store, 'LOCK')))) return false;
  writeSeed(path, seed);
  return true;
}

/** Loads the peer's Ed25519 seed, or creates it on first start. The router process reads the same file. */
export function loadSeed(dir: string): Uint8Array {
  const text = readSecretFile(join(dir, 'key'));
  const seed = Buffer.from(text?.trim() ?? '', 'hex');
  const spare = Buffer.from(readSpare(sparePath(dir, 'key')) ?? '', 'hex');
  // Damage leaves most bytes alone, or is not hexadecimal. A new identity has little in common with the old one.
  const isRelated = spare.filter((byte, at) => byte === seed[at]).length > SEED_BYTES / 2;
  if (seed.length === SEED_BYTES && (seed.equals(spare) || !isRelated)) return seed;
  if (spare.length === 0 && text !== null)
    throw damagedKey(dir, `expected ${SEED_BYTES} bytes, found ${seed.length}`);
  const next = spare.length === 0 ? randomBytes(SEED_BYTES) : spare;
  writeSeed(dir, next);
  if (next !== spare) noteKeyOrigin(dir);
  return next;
}

/** Under a wrong identity, a peer would discard all its volumes. The right one gets a spare copy. */
export function confirmSeed(dir: string, seed: Uint8Array, { logs, stranded, fold }: Ledger): void {
  const { peer } = createSigner(seed);
  const isAuthor =
    logs.keys().some((log) => log.startsWith(`${peer}/`)) || stranded.some(({ op }) => op.author === peer);
  if (logs.size > 0 && !isAuthor && !fold.view.members.has(peer))
    throw damagedKey(dir, 'it belongs to no host of this cluster');
  keepSpare(sparePath(dir, 'key'), Buffer.from(seed).toString('hex'));
}

function damagedKey(dir: string, found: string): PlatformError {
  return new PlatformError('internal', `The host's key "${join(dir, 'key')}" is damaged: ${found}`, {
    hint: "Restore it from a backup of this host's disk. Otherwise this host must join again with a new data directory. Keep the old one for its volumes",
  });
}
