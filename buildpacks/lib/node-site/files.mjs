// Finds and sends the files of a site: index pages, clean URLs, ranges, entity tags, compression.
import { createHash } from 'node:crypto';
import { createReadStream, readFileSync } from 'node:fs';
import { readFile, realpath, stat } from 'node:fs/promises';
import { extname, join, sep } from 'node:path';
import { pipeline } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { createGzip } from 'node:zlib';

/** The build puts the table beside this file. Each line has a type and an extension. */
const TYPES = new Map(
  readFileSync(new URL('mime.types', import.meta.url), 'utf8')
    .trim()
    .split('\n')
    .map((line) => line.split(' ').reverse()),
);
const IS_COMPRESSIBLE = /^text\/|[/+](json|xml)$|^font\/[ot]tf$|^application\/wasm$/;
const COMPRESS_BYTES_MIN = 512;
/** Larger files get no ETag, to avoid reading them twice. */
const TAG_BYTES_MAX = 16 * 1024 * 1024;
const TAGS_MAX = 10_000;
/** A file is compressed if this much of its start shrinks by a tenth. */
const SAMPLE_BYTES = 64 * 1024;

/** @typedef {{ file: string, bytes: number }} Found */

export class Files {
  #root;
  #hasCleanUrls;
  #encoding;
  #tags = new Map();
  #shrinking = new Map();

  constructor(root, { cleanUrls, encoding }) {
    this.#root = root;
    this.#hasCleanUrls = cleanUrls;
    this.#encoding = encoding;
  }

  /**
   * Resolves a decoded URL path to a file, to `folder` if it needs a trailing slash, or to null. Dotfiles other than
   * /.well-known/ and links that leave the root are not served.
   * @returns {Promise<Found | 'folder' | null>}
   */
  async find(path) {
    const [first, ...others] = path.split('/').filter((part) => part !== '');
    if (path.includes('\0') || others.some(isHidden)) return null;
    if (first !== undefined && isHidden(first) && first !== '.well-known') return null;
    if (path.endsWith('/')) return await this.#file(`${path}index.html`);
    const file = (await this.#file(path)) ?? (this.#hasCleanUrls ? await this.#file(`${path}.html`) : null);
    if (file !== null) return file;
    return (await this.#file(`${path}/index.html`)) === null ? null : 'folder';
  }

  /** @returns {Promise<Found | null>} */
  async #file(path) {
    try {
      const file = await realpath(join(this.#root, path));
      const found = await stat(file);
      return (file + sep).startsWith(this.#root + sep) && found.isFile() ? { file, bytes: found.size } : null;
    } catch {
      return null;
    }
  }

  /** Sends a file, with 206 for a range request and 304 if the client's copy is current. */
  async send(request, response, { file, bytes }, status = 200) {
    const type = TYPES.get(extname(file).slice(1).toLowerCase()) ?? 'application/octet-stream';
    const isText = /^text\/|[/+](json|xml)$/.test(type);
    response.setHeader('content-type', isText ? `${type}; charset=${this.#encoding}` : type);
    const isCompressible = IS_COMPRESSIBLE.test(type) && bytes >= COMPRESS_BYTES_MIN;
    if (isCompressible) response.setHeader('vary', 'accept-encoding');
    const tag = await this.#tag(file, bytes);
    if (tag !== null) response.setHeader('etag', tag);
    if (status === 200 && tag !== null && has(request.headers['if-none-match'], tag)) {
      return (response.removeHeader('content-type'), response.writeHead(304).end());
    }
    const range = status === 200 ? rangeOf(request, tag, bytes) : null;
    if (status === 200) response.setHeader('accept-ranges', 'bytes');
    if (range === 'none') return response.writeHead(416, { 'content-range': `bytes */${bytes}` }).end();
    if (range === null && isCompressible && takesGzip(request) && (await this.#shrinks(file))) {
      // Compression changes the bytes, so the ETag is weak.
      if (tag !== null) response.setHeader('etag', `W/${tag}`);
      response.writeHead(status, { 'content-encoding': 'gzip' });
      if (request.method === 'HEAD') return response.end();
      return pipeline(createReadStream(file), createGzip(), response, () => undefined);
    }
    const { start, end } = range ?? { start: 0, end: bytes - 1 };
    response.writeHead(range === null ? status : 206, {
      'content-length': end - start + 1,
      ...(range === null ? {} : { 'content-range': `bytes ${start}-${end}/${bytes}` }),
    });
    if (request.method === 'HEAD' || bytes === 0) return response.end();
    return pipeline(createReadStream(file, { start, end }), response, () => undefined);
  }

  async #shrinks(file) {
    let shrinks = this.#shrinking.get(file);
    if (shrinks === undefined) {
      const sample = await buffer(createReadStream(file, { end: SAMPLE_BYTES - 1 }));
      shrinks = (await buffer(createGzip().end(sample))).length < 0.9 * sample.length;
      if (this.#shrinking.size < TAGS_MAX) this.#shrinking.set(file, shrinks);
    }
    return shrinks;
  }

  /** Hashes the content, because each build gives unchanged files a new time too. */
  async #tag(file, bytes) {
    if (bytes > TAG_BYTES_MAX) return null;
    const key = `${bytes} ${file}`;
    let tag = this.#tags.get(key);
    if (tag === undefined) {
      const digest = createHash('sha256').update(await readFile(file));
      tag = `"${digest.digest('base64url').slice(0, 22)}"`;
      if (this.#tags.size < TAGS_MAX) this.#tags.set(key, tag);
    }
    return tag;
  }
}

function isHidden(part) {
  return part.startsWith('.');
}

function has(header, tag) {
  return (
    header !== undefined &&
    (header.trim() === '*' || header.split(',').some((one) => one.trim().replace(/^W\//, '') === tag))
  );
}

function takesGzip({ headers }) {
  const entries = (headers['accept-encoding'] ?? '').toLowerCase().replace(/\s/g, '').split(',');
  const weights = new Map(
    entries.map((entry) => entry.split(';q=')).map(([name, q = '1']) => [name, Number(q)]),
  );
  return (weights.get('gzip') ?? weights.get('*') ?? 0) > 0;
}

/** Parses a single byte range. Returns null for the whole file, or `none` if the range is unsatisfiable. */
function rangeOf({ headers, method }, tag, bytes) {
  const [, first, last] = /^bytes=(\d*)-(\d*)$/.exec(headers.range?.trim() ?? '') ?? [];
  if (method !== 'GET' || first === undefined || (first === '' && last === '')) return null;
  const condition = headers['if-range'];
  if (condition !== undefined && condition !== tag) return null;
  const start = first === '' ? Math.max(0, bytes - Number(last)) : Number(first);
  const end = first === '' || last === '' ? bytes - 1 : Math.min(Number(last), bytes - 1);
  if (first !== '' && last !== '' && Number(last) < Number(first)) return null;
  return start >= bytes || start > end ? 'none' : { start, end };
}
