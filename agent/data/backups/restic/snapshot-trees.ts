/*
 * Reads a snapshot's folders as restic stores them. `restic ls` garbles names that are not UTF-8, shows no holes, and
 * before 0.16 no hard links. https://restic.readthedocs.io/en/stable/100_references.html#design
 *
 * restic first walks the same folders, which reports any damage and fills its cache. Each piece is named by its SHA-256,
 * so that check stands in for its MAC.
 */
import { createDecipheriv, hash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { zstdDecompress } from 'node:zlib';
import { z } from 'zod';
import { rawOf } from '../../../../src/api/files/raw-path.ts';
import type { SavedEntry } from '../../../../src/lib/restores/saved-entry.ts';
import { notInBackup } from '../../lib/volume-tar.ts';
import { gather } from './file-content.ts';
import { rawArgument } from './patterns.ts';
import type { Restic } from './restic.ts';
import { ResticDamage } from './run-restic.ts';

/** `end` is the last byte. */
type Range = { readonly start: number; readonly end: number };
type Place = Range & { readonly pack: string; readonly isCompressed: boolean };

const [IV_BYTES, MAC_BYTES] = [16, 16];
/** The first byte of a compressed file. */
const COMPRESSED = 2;
/** restic cuts a run of zeros into chunks of its smallest size. */
const ZERO_CHUNK = { bytes: 512 * 1024, id: hash('sha256', Buffer.alloc(512 * 1024)) };
const TYPES: Readonly<Record<string, SavedEntry['type']>> = { dir: 'folder', file: 'file', symlink: 'link' };
/** https://pkg.go.dev/io/fs#FileMode */
const GO_MODES = { setgid: 2 ** 22, sticky: 2 ** 20 } as const;
const ESCAPES: Readonly<Record<string, number>> = { a: 7, b: 8, t: 9, n: 10, v: 11, f: 12, r: 13 };

const blobShape = z.object({
  id: z.string(),
  type: z.string(),
  offset: z.number(),
  length: z.number(),
  uncompressed_length: z.number().optional(),
});
const indexShape = z.object({
  packs: z.array(z.object({ id: z.string(), blobs: z.array(blobShape) })).nullish(),
});
const nodeShape = z.object({
  name: z.string(),
  type: z.string(),
  mode: z.number().default(0),
  mtime: z.string(),
  uid: z.number(),
  gid: z.number(),
  size: z.number().default(0),
  inode: z.number().default(0),
  device_id: z.number().default(0),
  links: z.number().default(1),
  linktarget: z.string().default(''),
  linktarget_raw: z.string().optional(),
  extended_attributes: z.array(z.object({ name: z.string(), value: z.string().nullish() })).nullish(),
  content: z.array(z.string()).nullish(),
  subtree: z.string().optional(),
});
const treeShape = z.object({ nodes: z.array(nodeShape).nullish() });

/** Use it within `withRestic`, which keeps the cache. */
export class SnapshotTrees {
  readonly #restic: Restic;
  readonly #snapshot: string;
  readonly #places = new Map<string, Place>();
  #key = Buffer.alloc(0);
  #cache: string | null = null;

  constructor(restic: Restic, snapshot: string) {
    this.#restic = restic;
    this.#snapshot = snapshot;
  }

  /** Returns the snapshot's top folder. Folders outside the raw `path` can be read too, but each may cost a request. */
  async open(top: string, path: string | null): Promise<SavedEntry> {
    await this.prefetch(join('/', rawOf(top), path ?? ''));
    let json = '';
    await this.#restic.run(['cat', 'masterkey', '--quiet', '--no-lock'], {
      onLine: (line) => (json += line) !== '',
    });
    this.#key = Buffer.from(z.object({ encrypt: z.string() }).parse(JSON.parse(json)).encrypt, 'base64');
    const config = z.object({ id: z.hex() }).parse(await this.#json('config'));
    this.#cache = join(this.#restic.cache, config.id);
    for (const { name } of await this.#restic.files.list('index'))
      for (const { id: pack, blobs } of indexShape.parse(await this.#json(`index/${name}`)).packs ?? [])
        for (const { id, type, offset, length, uncompressed_length: plainBytes = 0 } of blobs)
          if (type === 'tree')
            this.#places.set(id, {
              pack,
              start: offset,
              end: offset + length - 1,
              isCompressed: plainBytes > 0,
            });
    const root = z.object({ tree: z.string() }).parse(await this.#json(`snapshots/${this.#snapshot}`));
    const found = (await this.list(root)).find(({ name }) => name === rawOf(top));
    if (found === undefined) throw notInBackup('/');
    return found;
  }

  prefetch(path: string): Promise<void> {
    const args = ['ls', '--no-lock', '--recursive', this.#snapshot, rawArgument(path)];
    return this.#restic.run(args, { onLine: () => true });
  }

  /** The folders, files and links in a folder, by name. */
  async list({ tree = '' }: Pick<SavedEntry, 'tree'>): Promise<readonly SavedEntry[]> {
    const place = this.#places.get(tree);
    if (place === undefined) throw damaged(tree);
    const { pack, isCompressed, ...range } = place;
    const plain = await this.#read(`data/${pack}`, range, async (sealed) => {
      const opened = this.#decrypt(sealed);
      const whole = isCompressed ? await promisify(zstdDecompress)(opened).catch(() => opened) : opened;
      if (hash('sha256', whole) !== tree) throw damaged(tree);
      return whole;
    });
    return (treeShape.parse(JSON.parse(plain.toString())).nodes ?? []).flatMap(entryOf);
  }

  /** The entries from the top folder down to a raw path. Null if the snapshot lacks it. */
  async find(top: SavedEntry, path: string): Promise<readonly SavedEntry[] | null> {
    const way = [top];
    for (const name of path.split('/')) {
      const folder = way.at(-1);
      const next = folder?.type === 'folder' && (await this.list(folder)).find((each) => each.name === name);
      if (!next) return null;
      way.push(next);
    }
    return way;
  }

  async #json(file: string): Promise<unknown> {
    const plain = await this.#read(file, null, async (sealed) => {
      if (file !== 'config' && !file.endsWith(hash('sha256', sealed))) throw damaged(file);
      const opened = this.#decrypt(sealed);
      return opened[0] === COMPRESSED ? await promisify(zstdDecompress)(opened.subarray(1)) : opened;
    });
    return JSON.parse(plain.toString());
  }

  async #read(
    file: string,
    range: Range | null,
    unseal: (sealed: Buffer) => Promise<Buffer>,
  ): Promise<Buffer> {
    const [folder = '', id = ''] = file.split('/');
    if (this.#cache !== null && /^[0-9a-f]{64}$/.test(id)) {
      const cached = createReadStream(join(this.#cache, folder, id.slice(0, 2), id), range ?? {});
      const plain = await buffer(cached)
        .then(unseal)
        .catch(() => null);
      if (plain !== null) return plain;
    }
    return await unseal(await gather(await this.#restic.files.read(file, range)));
  }

  #decrypt(sealed: Buffer): Buffer {
    const cipher = createDecipheriv('aes-256-ctr', this.#key, sealed.subarray(0, IV_BYTES));
    return cipher.update(sealed.subarray(IV_BYTES, -MAC_BYTES));
  }
}

/** Empty for a pipe, socket or device. A file loses its setuid and setgid bits, because backups are untrusted. */
function entryOf(node: z.infer<typeof nodeShape>): readonly SavedEntry[] {
  const [type, name] = [TYPES[node.type], unquote(node.name)];
  if (type === undefined) return [];
  if (/^\.{0,2}$|[/\0]/.test(name)) throw damaged(name);
  const { size, mode, mtime, linktarget_raw: rawTarget } = node;
  const bytes = type === 'file' ? size : 0;
  const zeros = node.content?.filter((id) => id === ZERO_CHUNK.id).length ?? 0;
  const special =
    (type === 'folder' && mode & GO_MODES.setgid ? 0o2000 : 0) | (mode & GO_MODES.sticky ? 0o1000 : 0);
  const [, seconds = '', fraction = '', zone = ''] = /^(.{19})(?:\.(\d+))?(.*)$/.exec(mtime) ?? [];
  const mtimeNs = BigInt(Date.parse(seconds + zone) || 0) * 1_000_000n + BigInt(fraction.padEnd(9, '0'));
  return [
    {
      name,
      type,
      bytes,
      dataBytes: bytes - zeros * ZERO_CHUNK.bytes,
      uid: node.uid,
      gid: node.gid,
      mode: (mode & 0o777) | special,
      mtimeNs: String(mtimeNs),
      xattrs: (node.extended_attributes ?? []).map((each) => [rawOf(each.name), each.value ?? '']),
      // An app may have changed the file, or reused its inode, between the readings of two names.
      ...(type === 'file' &&
        node.links > 1 && {
          inode: hash('sha1', [node.device_id, node.inode, mtime, node.content].join(), 'base64'),
        }),
      ...(type === 'link' && { target: rawTarget === undefined ? rawOf(node.linktarget) : atob(rawTarget) }),
      ...(node.subtree !== undefined && { tree: node.subtree }),
    },
  ];
}

/** restic stores a name as Go's `strconv.Quote` writes it. */
function unquote(quoted: string): string {
  return rawOf(quoted).replaceAll(/\\(x..|u.{4}|U.{8}|.)/g, (_, code: string) => {
    if (code.length === 1) return String.fromCharCode(ESCAPES[code] ?? code.charCodeAt(0));
    const value = Number.parseInt(code.slice(1), 16);
    return code.startsWith('x') ? String.fromCharCode(value) : rawOf(String.fromCodePoint(value));
  });
}

function damaged(piece: string): ResticDamage {
  return new ResticDamage(
    'unavailable',
    `A part of the backup is missing or damaged: ${piece.slice(0, 18)}`,
    {
      hint: 'Choose another from `kith backups`',
    },
  );
}
