import { basename } from 'node:path';
import { buffer, text } from 'node:stream/consumers';
import { explain, PlatformError } from '../../../src/errors.ts';
import { type Bucket, s3Request } from '../s3-request.ts';
import { S3Storage } from '../s3-storage.ts';
import { MARKER_NAME } from '../storage.ts';
import { contentOf, type FileContent, gather, sizedContent } from './file-content.ts';
import {
  type ByteRange,
  type Folder,
  type ListedFile,
  type RepositoryFiles,
  FOLDERS,
  storedPath,
} from './repository-files.ts';

/** The URL of the bucket itself, and the start of the target's keys in it. */
type Root = { readonly url: string; readonly prefix: string };

/** A repository in S3-compatible storage. */
export class BucketFiles implements RepositoryFiles {
  readonly #bucket: Bucket;
  readonly #name: string;
  /** The buffers of finished writes. Only a collection of the whole heap would free them. */
  readonly #spares: Buffer[] = [];
  #root: Root | null = null;

  constructor(bucket: Bucket, name: string) {
    this.#bucket = bucket;
    this.#name = name;
  }

  async probe(): ReturnType<RepositoryFiles['probe']> {
    const storage = new S3Storage(this.#bucket);
    await storage.check();
    return { roomBytes: null, isVersioned: storage.isVersioned };
  }

  async list(folder: Folder): Promise<readonly ListedFile[]> {
    const files: ListedFile[] = [];
    for await (const xml of this.#pages(`${this.#name}/${folder}/`, false)) {
      for (const entry of xml.split('<Contents>').slice(1)) {
        const name = /\/([0-9a-f]{64})<\/Key>/.exec(entry)?.[1];
        if (name !== undefined) files.push({ name, size: Number(field(entry, 'Size')) });
      }
    }
    return files;
  }

  /** The size of each of Kith's files in the target, by name. Repositories have size 0. */
  async neighbours(): Promise<ReadonlyMap<string, number>> {
    const sizes = new Map<string, number>();
    for await (const xml of this.#pages('kith-', true)) {
      for (const entry of xml.split(/<Contents>|<CommonPrefixes>/).slice(1))
        sizes.set(
          basename(field(entry, 'Key') ?? field(entry, 'Prefix') ?? ''),
          Number(field(entry, 'Size') ?? 0),
        );
    }
    return sizes;
  }

  async *#pages(start: string, isShallow: boolean): AsyncGenerator<string> {
    const root = (this.#root ??= await this.#findRoot());
    let token: string | undefined;
    do {
      const xml = await this.#page(root, start, token, isShallow);
      yield xml;
      const isTruncated = field(xml, 'IsTruncated') === 'true';
      const next = isTruncated ? field(xml, 'NextContinuationToken') : undefined;
      // With a short list of snapshots, restic would prune data that is in use.
      if (!xml.includes('</ListBucketResult>') || (isTruncated && (!next || next === token)))
        throw new PlatformError('unavailable', 'The storage sent an incomplete list of files');
      token = next;
    } while (token !== undefined);
  }

  async size(file: string): Promise<number | null> {
    try {
      return Number(
        (await s3Request(this.#bucket, 'HEAD', this.#key(file))).resume().headers['content-length'],
      );
    } catch (error) {
      if (error instanceof PlatformError && error.code === 'not_found') return null;
      throw error;
    }
  }

  async read(file: string, range: ByteRange | null): Promise<FileContent> {
    const headers = range === null ? {} : { range: `bytes=${range.start}-${range.end}` };
    const response = await s3Request({ ...this.#bucket, headers }, 'GET', this.#key(file));
    const length = response.headers['content-length'];
    return length === undefined ? contentOf(await buffer(response)) : sizedContent(Number(length), response);
  }

  /** Holds the file, because its checksums precede it and a retry sends it again. */
  async write(file: string, content: FileContent): Promise<void> {
    const spare = this.#spares.pop();
    // Packs differ in size. The pages of a buffer cost nothing until they are used.
    const held =
      spare !== undefined && spare.length >= content.bytes ? spare : Buffer.allocUnsafe(2 * content.bytes);
    (await s3Request(this.#bucket, 'PUT', this.#key(file), await gather(content, held))).resume();
    this.#spares.push(held);
  }

  remove(file: string): Promise<void> {
    return new S3Storage(this.#bucket).remove(this.#key(file));
  }

  async destroy(): Promise<void> {
    for (const folder of FOLDERS)
      for (const { name } of await this.list(folder)) await this.remove(`${folder}/${name}`);
    await this.remove('config');
  }

  #key(file: string): string {
    return `${this.#name}/${storedPath(file)}`;
  }

  /** The bucket's name is in the URL's path or in its host. The right reading lists a file that is known to exist. */
  async #findRoot(): Promise<Root> {
    const { origin, pathname } = new URL(this.#bucket.url);
    const steps = pathname.split('/').slice(1).filter(Boolean);
    let refusal = '';
    for (const depth of [1, 0]) {
      const prefix = decodeURIComponent([...steps.slice(depth), ''].join('/'));
      const root = { url: [origin, ...steps.slice(0, depth)].join('/'), prefix };
      // The marker may have been deleted, and a new repository has no config yet.
      for (const known of [MARKER_NAME, this.#key('config')]) {
        try {
          if ((await this.#page(root, known)).includes(`${known}</Key>`)) return root;
        } catch (error) {
          if (!(error instanceof PlatformError) || error.code === 'unavailable') throw error;
          refusal ||= `: ${explain(error)}`;
        }
      }
    }
    throw new PlatformError('invalid_params', `Cannot list the files in "${this.#bucket.url}"${refusal}`, {
      hint: `Check the URL and the key. The key needs the right s3:ListBucket, and the file ${MARKER_NAME} must exist`,
    });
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

function field(xml: string, name: string): string | undefined {
  return new RegExp(`<${name}>([^<]*)<`).exec(xml)?.[1]?.replaceAll('&amp;', '&');
}
