import { PlatformError } from '../../../src/errors.ts';
import type { AppId, BlobId } from '../../../src/ids.ts';
import type { Blobs } from '../../../src/interfaces/blobs.ts';
import { IMAGE_BYTES_MAX } from '../../../src/lib/images/manifest.ts';
import { IMAGE_BLOBS_MAX, type PushedBlob } from '../../../src/ledger/registry/registry-types.ts';
import { unknownUpload, Upload } from './upload.ts';

// Docker with containerd opens an upload for every layer of every platform at once. Each holds a file descriptor.
const APP_UPLOADS_MAX = 256;
const UPLOADS_MAX = 512;
/** An interrupted client does not cancel its uploads. After this long without data, one may make way for a new one. */
const ABANDONED_MS = 30_000;
/** Less than `UNKNOWN_KEPT_MS`, after which garbage collection removes the file. */
const UNTAGGED_HOURS = 12;

type Untagged = PushedBlob & {
  readonly app: AppId;
  readonly expiry: NodeJS.Timeout;
  /** A tag had the blob, so it does not count toward the limit. */
  readonly wasTagged: boolean;
};

/** The unfinished pushes to this peer: open uploads, and blobs that no tag refers to yet. A restart forgets both. */
export class Pushes implements Disposable {
  readonly #blobs: Pick<Blobs, 'write'>;
  readonly #untagged = new Map<string, Untagged>();
  #uploads: readonly Upload[] = [];

  constructor(blobs: Pick<Blobs, 'write'>) {
    this.#blobs = blobs;
  }

  startUpload(app: AppId): Upload {
    this.mustHaveRoom(app);
    const open = this.#uploads.filter(({ isOver }) => !isOver);
    const own = open.filter((each) => each.app === app);
    const rivals = own.length >= APP_UPLOADS_MAX ? own : open.length >= UPLOADS_MAX ? open : [];
    const abandoned = rivals.find(({ idleMs }) => idleMs >= ABANDONED_MS);
    abandoned?.cancel();
    if (rivals.length > 0 && abandoned === undefined) {
      throw new PlatformError('rate_limit', 'Too many uploads are open on this peer', {
        hint: 'Push to another peer, or try again in a minute',
      });
    }
    const upload = new Upload(app, this.#blobs);
    this.#uploads = [...open, upload];
    return upload;
  }

  mustFindUpload(app: AppId, id: string): Upload {
    const found = this.#uploads.find((each) => each.id === id && each.app === app);
    if (found === undefined) throw unknownUpload();
    found.mustBeOpen();
    return found;
  }

  mustHaveRoom(app: AppId): void {
    const own = [...this.#untagged.values()].filter((each) => each.app === app && !each.wasTagged);
    const bytes = own.reduce((sum, each) => sum + each.bytes, 0);
    if (own.length <= IMAGE_BLOBS_MAX && bytes < IMAGE_BYTES_MAX) return;
    throw new PlatformError(
      'rate_limit',
      `Unfinished pushes of this app have reached the limit of ${IMAGE_BYTES_MAX / 1024 ** 3} GiB or ${IMAGE_BLOBS_MAX} blobs`,
      { hint: `Push to another peer, or wait up to ${UNTAGGED_HOURS} hours until they expire` },
    );
  }

  add(app: AppId, { id, bytes }: PushedBlob, wasTagged: boolean = false): void {
    this.forget(app, id);
    const expiry = setTimeout(() => this.forget(app, id), UNTAGGED_HOURS * 3_600_000).unref();
    this.#untagged.set(app + id, { app, id, bytes, expiry, wasTagged });
  }

  /** Keeps a blob that a push relies on, because another push may replace its tag before this one ends. */
  keep(app: AppId, blob: PushedBlob): void {
    this.add(app, blob, this.#untagged.get(app + blob.id)?.wasTagged ?? true);
  }

  find(app: AppId, id: BlobId): PushedBlob | undefined {
    const found = this.#untagged.get(app + id);
    return found && { id, bytes: found.bytes };
  }

  forget(app: AppId, id: BlobId): void {
    clearTimeout(this.#untagged.get(app + id)?.expiry);
    this.#untagged.delete(app + id);
  }

  [Symbol.dispose](): void {
    for (const upload of this.#uploads) upload.cancel();
    for (const { app, id } of this.#untagged.values()) this.forget(app, id);
  }
}
