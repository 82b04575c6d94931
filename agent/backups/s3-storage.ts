import { explain, PlatformError } from '../../src/errors.ts';
import { spending } from '../lib/processes/spent-buffers.ts';
import type { Chunks } from './parts.ts';
import { type Bucket, completeUpload, s3Request, readXmlField } from './s3-request.ts';
import { type BackupStorage, MARKER_NAME, MARKER_TEXT } from './storage.ts';
import { inParts } from './in-parts.ts';

/** S3 allows 10,000 parts, and some services require parts of equal size. A backup is thus limited to 156 GiB. */
export const S3_PART_BYTES = 16 * 1024 ** 2;
const PARTS_MAX = 10_000;
const ABORT_MS = 10_000;

/** A bucket of S3-compatible storage. @see https://docs.aws.amazon.com/AmazonS3/latest/userguide/mpuoverview.html */
export class S3Storage implements BackupStorage {
  isVersioned = false;
  readonly #bucket: Bucket;

  constructor(bucket: Bucket) {
    this.#bucket = bucket;
  }

  /** Also reads, because a key that can only write makes backups that Kith cannot restore. */
  async prepare(): Promise<void> {
    await this.check();
    const response = await s3Request(this.#bucket, 'GET', MARKER_NAME).catch((cause: unknown) => {
      throw new PlatformError('invalid_params', `Cannot read from the bucket: ${explain(cause)}`, {
        hint: 'The key needs rights to put, get and delete objects',
        cause,
      });
    });
    response.resume();
  }

  async check(): Promise<void> {
    const { headers } = (
      await s3Request(this.#bucket, 'PUT', MARKER_NAME, Buffer.from(MARKER_TEXT))
    ).resume();
    this.isVersioned = (headers['x-amz-version-id'] ?? 'null') !== 'null';
  }

  async write(name: string, chunks: Chunks): Promise<void> {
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

  async *read(name: string): Chunks {
    yield* spending(await s3Request(this.#bucket, 'GET', name));
  }

  async remove(name: string): Promise<void> {
    try {
      (await s3Request(this.#bucket, 'DELETE', name)).resume();
    } catch (error) {
      if (!(error instanceof PlatformError && error.code === 'not_found')) throw error;
    }
  }

  /** @returns the XML that lists the parts */
  async #sendParts(upload: string, chunks: Chunks): Promise<string> {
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
}
