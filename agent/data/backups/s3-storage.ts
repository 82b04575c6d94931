import { basename } from 'node:path';
import { unescape } from 'node:querystring';
import { text } from 'node:stream/consumers';
import { explain, PlatformError } from '../../../src/errors.ts';
import { spending } from '../../lib/processes/spent-buffers.ts';
import type { Chunks } from './parts.ts';
import { type Bucket, completeUpload, s3Request, readXmlField } from './s3-request.ts';
import { xmlField } from './s3-refusal.ts';
import { gather } from './restic/file-content.ts';
import {
  type BackupStorage,
  type ByteRange,
  type Content,
  type Folder,
  type ListedFile,
  type TargetState,
  MARKER_NAME,
  MARKER_TEXT,
  storedPath,
} from './storage.ts';
import { inParts } from './in-parts.ts';

/** S3 allows 10,000 parts, and some services require parts of equal size. A backup is thus limited to 156 GiB. */
export const S3_PART_BYTES = 16 * 1024 ** 2;
const PARTS_MAX = 10_000;
const ABORT_MS = 10_000;
/** Exists only while Kith tries whether deleted files stay. */
const PROBE_NAME = '.kith-probe';

/** The URL of the bucket itself, and the start of the target's keys in it. */
type Root = { readonly url: string; readonly prefix: string };

/** A bucket of S3-compatible storage. @see https://docs.aws.amazon.com/AmazonS3/latest/userguide/mpuoverview.html */
export class S3Storage implements BackupStorage {
  readonly #bucket: Bucket;
  /** The buffers of finished writes. Only a collection of the whole heap would free them. */
  readonly #spares: Buffer[] = [];
  #root: Root | null = null;

  constructor(bucket: Bucket) {
    this.#bucket = bucket;
  }

  /** Also reads, because a key that can only write makes backups that Kith cannot restore. */
  async prepare(): Promise<TargetState> {
    const state = await this.check();
    const response = await s3Request(this.#bucket, 'GET', MARKER_NAME).catch((cause: unknown) => {
      throw new PlatformError('invalid_params', `Cannot read from the bucket: ${explain(cause)}`, {
        hint: 'The key needs rights to put, get and delete objects',
        cause,
      });
    });
    response.resume();
    return state;
  }

  async check(): Promise<TargetState> {
    const { headers } = (
      await s3Request(this.#bucket, 'PUT', MARKER_NAME, Buffer.from(MARKER_TEXT))
    ).resume();
    const hasVersion = (headers['x-amz-version-id'] ?? 'null') !== 'null';
    return { roomBytes: null, isVersioned: hasVersion && (await this.#keepsDeleted()) };
  }

  /**
   * R2 and Garage give each file a version, but keep only the newest. A bucket that keeps them answers a deletion with a
   * delete marker. To ask for the bucket's settings instead would need one more right.
   * @see https://docs.aws.amazon.com/AmazonS3/latest/userguide/DeleteMarker.html
   */
  async #keepsDeleted(): Promise<boolean> {
    try {
      (await s3Request(this.#bucket, 'PUT', PROBE_NAME, Buffer.from('probe'))).resume();
      const { headers } = (await s3Request(this.#bucket, 'DELETE', PROBE_NAME)).resume();
      return headers['x-amz-delete-marker'] === 'true';
    } catch (error) {
      if (!(error instanceof PlatformError) || error.code === 'unavailable') throw error;
      // Another host may have deleted the probe. A bucket that refuses deletions keeps everything.
      return error.code !== 'not_found';
    }
  }

  async names(): Promise<ReadonlyMap<string, number>> {
    const sizes = new Map<string, number>();
    for await (const xml of this.#pages('kith-', null)) {
      for (const entry of xml.split(/<Contents>|<CommonPrefixes>/).slice(1))
        sizes.set(
          basename(xmlField(entry, 'Key') ?? xmlField(entry, 'Prefix') ?? ''),
          Number(xmlField(entry, 'Size') ?? 0),
        );
    }
    return sizes;
  }

  async list(repository: string, folder: Folder): Promise<readonly ListedFile[]> {
    const files: ListedFile[] = [];
    for await (const xml of this.#pages(`${repository}/${folder}/`, repository)) {
      for (const entry of xml.split('<Contents>').slice(1)) {
        const name = /\/([0-9a-f]{64})<\/Key>/.exec(entry)?.[1];
        if (name !== undefined) files.push({ name, size: Number(xmlField(entry, 'Size')) });
      }
    }
    return files;
  }

  async size(path: string): Promise<number | null> {
    const response = await s3Request(this.#bucket, 'HEAD', storedPath(path)).catch(nullIfNotFound);
    return response && Number(response.resume().headers['content-length']);
  }

  async *read(path: string, range: ByteRange | null = null): Chunks {
    const headers = range === null ? {} : { range: `bytes=${range.start}-${range.end}` };
    yield* spending(await s3Request({ ...this.#bucket, headers }, 'GET', storedPath(path)));
  }

  /** Holds the file or a part, because its checksums precede it and a retry sends it again. */
  async write(path: string, chunks: Content, bytes?: number): Promise<void> {
    if (bytes === undefined) return this.#upload(storedPath(path), chunks);
    const spare = this.#spares.pop();
    // Packs differ in size. The pages of a buffer cost nothing until they are used.
    const held = spare !== undefined && spare.length >= bytes ? spare : Buffer.allocUnsafe(2 * bytes);
    (await s3Request(this.#bucket, 'PUT', storedPath(path), await gather({ bytes, chunks }, held))).resume();
    this.#spares.push(held);
  }

  async remove(path: string): Promise<void> {
    (await s3Request(this.#bucket, 'DELETE', storedPath(path)).catch(nullIfNotFound))?.resume();
  }

  async #upload(name: string, chunks: Content): Promise<void> {
    const id = await readXmlField(await s3Request(this.#bucket, 'POST', `${name}?uploads=`), 'UploadId');
    if (id === null) throw new PlatformError('unavailable', 'The storage did not start a multipart upload');
    const upload = `${name}?uploadId=${encodeURIComponent(id)}`;
    try {
      const list = `<CompleteMultipartUpload>${await this.#sendParts(upload, chunks)}</CompleteMultipartUpload>`;
      await completeUpload(this.#bucket, upload, Buffer.from(list));
    } catch (error) {
      const briefly = { ...this.#bucket, signal: AbortSignal.timeout(ABORT_MS) };
      (await s3Request(briefly, 'DELETE', upload).catch(() => null))?.resume();
      throw error;
    }
  }

  /** @returns the XML that lists the parts */
  async #sendParts(upload: string, chunks: Content): Promise<string> {
    const sent: string[] = [];
    for await (const { part } of inParts(spending(chunks), S3_PART_BYTES)) {
      const number = sent.length + 1;
      if (number > PARTS_MAX)
        throw new PlatformError('too_large', 'A backup in a bucket is limited to 156 GiB');
      const { headers } = (
        await s3Request(this.#bucket, 'PUT', `${upload}&partNumber=${number}`, part)
      ).resume();
      sent.push(`<Part><PartNumber>${number}</PartNumber><ETag>${headers.etag}</ETag></Part>`);
    }
    return sent.join('');
  }

  /** Outside a repository, it does not enter folders. */
  async *#pages(start: string, repository: string | null): AsyncGenerator<string> {
    const root = (this.#root ??= await this.#findRoot(repository));
    let token: string | undefined;
    do {
      const xml = await this.#page(root, start, token, repository === null);
      yield xml;
      const isTruncated = xmlField(xml, 'IsTruncated') === 'true';
      const next = isTruncated ? xmlField(xml, 'NextContinuationToken') : undefined;
      // With a short list of snapshots, restic would prune data that is in use.
      if (!xml.includes('</ListBucketResult>') || (isTruncated && (!next || next === token)))
        throw new PlatformError('unavailable', 'The storage sent an incomplete list of files');
      token = next;
    } while (token !== undefined);
  }

  /** The right reading of the URL lists a file that is known to exist. */
  async #findRoot(repository: string | null): Promise<Root> {
    const refusals: PlatformError[] = [];
    // The marker may have been deleted, and a new repository has no config yet.
    for (const known of [MARKER_NAME, repository === null ? 'kith-' : `${repository}/config`]) {
      for (const root of possibleRoots(this.#bucket.url)) {
        try {
          if (xmlField(await this.#page(root, known), 'Key')?.includes(known) === true) return root;
        } catch (error) {
          if (!(error instanceof PlatformError)) throw error;
          // A proxy may fail only outside the endpoint's path. If the server is down, this fails too.
          if (error.code === 'unavailable') await this.size(MARKER_NAME);
          refusals.push(error);
        }
      }
    }
    const refusal =
      refusals.find(({ code }) => code === 'unavailable') ??
      refusals.find(({ code }) => code !== 'not_found') ??
      refusals[0];
    throw new PlatformError(
      refusal?.code === 'unavailable' ? 'unavailable' : 'invalid_params',
      `Cannot list the files in "${this.#bucket.url}"${refusal === undefined ? '' : `: ${refusal.message}`}`,
      { hint: 'Check the URL and the key. The key needs the right s3:ListBucket' },
    );
  }

  /** @see https://docs.aws.amazon.com/AmazonS3/latest/API/API_ListObjectsV2.html */
  async #page(
    { url, prefix }: Root,
    start: string,
    token?: string,
    isShallow: boolean = false,
  ): Promise<string> {
    const from = token === undefined ? '' : `&continuation-token=${encodeURIComponent(token)}`;
    const query = `?list-type=2&prefix=${encodeURIComponent(prefix + start)}${from}${isShallow ? '&delimiter=%2F' : ''}`;
    return text(await s3Request({ ...this.#bucket, url }, 'GET', query));
  }
}

/**
 * The bucket's name is in the URL's host, or in any step of its path: Supabase's endpoint is `/storage/v1/s3`.
 * Servers also differ in whether a plus in a path is a space, and in whether they keep a double slash.
 */
function possibleRoots(url: string): readonly Root[] {
  const { origin, pathname } = new URL(url);
  const steps = pathname === '/' ? [] : pathname.split('/').slice(1);
  const depths = new Set([Math.min(1, steps.length), 0, ...steps.map((_, at) => at + 1)]);
  return [...depths].flatMap((depth) => {
    const rest = [...steps.slice(depth), ''].join('/');
    const prefixes = new Set([rest, rest.replaceAll('+', ' '), rest.replaceAll(/(?<=^|\/)\//g, '')]);
    return [...prefixes].map((prefix) => ({
      url: [origin, ...steps.slice(0, depth)].join('/'),
      prefix: unescape(prefix),
    }));
  });
}

function nullIfNotFound(error: unknown): null {
  if (error instanceof PlatformError && error.code === 'not_found') return null;
  throw error;
}
