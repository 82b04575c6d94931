/*
 * Config values are sealed (encrypted) with the cluster's current data key before they are written to ops. The keys
 * never enter the ledger: members send them to each other directly (agent/hosts/keys/key-exchange.ts).
 *
 * A sealed value is `version(1) keyId(8) nonce(12) tag(16) ciphertext`, encrypted with AES-256-GCM and bound to its
 * owner and name. The nonce is a MAC of owner, name and value, so different values never share a nonce. Equal values
 * seal to equal bytes, so setting a config var to its current value creates no release.
 */
import { createCipheriv, createDecipheriv, createHmac, randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { z } from 'zod';
import { replaceFileSync } from '../../../outside/replace.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { SealOwner } from '../../../src/interfaces/local-peer.ts';
import { KEY_ID_BYTES, keyIdOf, NONCE_BYTES, SEAL_VERSION, TAG_BYTES } from '../../../src/ledger/key-id.ts';
import { readSecretFile } from '../../lib/files/secret-file.ts';
import { keepSpare, readSpare, sparePath } from '../lib/spare-file.ts';

/** Maps key ids to 32-byte keys in base64. */
export const keysShape = z.record(z.string().regex(/^[0-9a-f]{16}$/), z.base64().length(44));

/** This peer's copy of the cluster's data keys, stored in DIR/keys.json with mode 0600. */
export class DataKeys {
  readonly #path: string;
  readonly #sparePath: string;
  readonly #keys: Map<string, Buffer>;

  constructor(dir: string) {
    this.#path = join(dir, 'keys.json');
    this.#sparePath = sparePath(dir, 'keys.json');
    const spare = keysShape.parse(JSON.parse(readSpare(this.#sparePath) ?? '{}'));
    // A key never changes, so the spare is right. Older agents add keys only to the first file.
    const keys = { ...readKeys(this.#path, Object.keys(spare).length > 0), ...spare };
    this.#keys = new Map(Object.entries(keys).map(([id, key]) => [id, Buffer.from(key, 'base64')]));
    if (this.#keys.size > 0) this.#save();
  }

  /** Creates and stores a key. A `key.rotate` op with its id makes it the cluster's current key. */
  create(): string {
    const id = randomBytes(KEY_ID_BYTES).toString('hex');
    this.add({ [id]: randomBytes(32).toString('base64') });
    return id;
  }

  /** Keys are never removed, so this shows each arrival. */
  get count(): number {
    return this.#keys.size;
  }

  has(id: string): boolean {
    return this.#keys.has(id);
  }

  /** All keys in base64 by id, for sending to another member. */
  export(): Record<string, string> {
    return Object.fromEntries([...this.#keys].map(([id, key]) => [id, key.toString('base64')]));
  }

  /** Stores the keys that are valid and new. */
  add(keys: Readonly<Record<string, string>>): void {
    const before = this.#keys.size;
    for (const [id, key] of Object.entries(keys)) {
      const bytes = Buffer.from(key, 'base64');
      if (/^[0-9a-f]{16}$/.test(id) && bytes.length === 32 && !this.#keys.has(id)) this.#keys.set(id, bytes);
    }
    if (this.#keys.size > before) this.#save();
  }

  seal(keyId: string, owner: SealOwner, name: string, value: string): Uint8Array {
    const key = this.#must(keyId);
    const context = contextOf(owner, name);
    const nonce = createHmac('sha256', key).update(context).update(value).digest().subarray(0, NONCE_BYTES);
    const cipher = createCipheriv('aes-256-gcm', key, nonce).setAAD(context);
    const body = Buffer.concat([cipher.update(value, 'utf8'), cipher.final()]);
    const head = Buffer.concat([
      Buffer.from([SEAL_VERSION]),
      Buffer.from(keyId, 'hex'),
      nonce,
      cipher.getAuthTag(),
    ]);
    return new Uint8Array(Buffer.concat([head, body]));
  }

  open(owner: SealOwner, name: string, sealed: Uint8Array): string {
    const bytes = Buffer.from(sealed);
    const key = this.#must(keyIdOf(sealed) ?? 'unknown');
    const nonceAt = 1 + KEY_ID_BYTES;
    const tagAt = nonceAt + NONCE_BYTES;
    const bodyAt = tagAt + TAG_BYTES;
    const decipher = createDecipheriv('aes-256-gcm', key, bytes.subarray(nonceAt, tagAt));
    decipher.setAAD(contextOf(owner, name)).setAuthTag(bytes.subarray(tagAt, bodyAt));
    try {
      return Buffer.concat([decipher.update(bytes.subarray(bodyAt)), decipher.final()]).toString('utf8');
    } catch (cause) {
      throw new PlatformError('internal', `The encrypted value of "${name}" is damaged`, { cause });
    }
  }

  #save(): void {
    const text = JSON.stringify(this.export());
    if (readSecretFile(this.#path) !== text) replaceFileSync(this.#path, text);
    keepSpare(this.#sparePath, text);
  }

  #must(id: string): Buffer {
    const key = this.#keys.get(id);
    if (key !== undefined) return key;
    throw new PlatformError('unavailable', `The data key "${id}" has not reached this host yet`, {
      hint: 'The key is fetched automatically from connected hosts. Check the connections with `kith peers`',
    });
  }
}

/** Throws if the only copy is damaged. Treating it as empty would overwrite it and lose its keys permanently. */
function readKeys(path: string, hasSpare: boolean): Record<string, string> {
  const text = readSecretFile(path);
  if (text === null) return {};
  try {
    return keysShape.parse(JSON.parse(text));
  } catch (cause) {
    if (hasSpare) return {};
    throw new PlatformError('internal', `The data keys "${path}" are damaged: the file cannot be parsed`, {
      hint: 'Restore the file from a backup. If other hosts have the keys, remove the file and the agent will fetch them again',
      cause,
    });
  }
}

function contextOf(owner: SealOwner, name: string): Buffer {
  return Buffer.from(`kith-config\0${owner}\0${name}\0`);
}
