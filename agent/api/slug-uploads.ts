import { randomBytes } from 'node:crypto';
import { notFound, PlatformError } from '../../src/errors.ts';
import type { AppId } from '../../src/ids.ts';
import type { UserEmail } from '../../src/ledger/values.ts';
import type { Grant } from '../../src/api/people/grant.ts';
import type { StackSpec } from '../../src/stacks.ts';
import type { Given } from '../../src/ledger/given.ts';

const KEPT_MS = 3_600_000;
const UPLOADS_MAX = 200;

/** A slug that a client has created but not yet uploaded. */
export type SlugUpload = {
  readonly id: string;
  readonly app: AppId;
  readonly user: UserEmail;
  /** The creator's access. The upload URL stops working when they lose it. */
  readonly grant: Grant;
  readonly processTypes: Readonly<Record<string, string>>;
  readonly stack: StackSpec;
  readonly commit: string | null;
  /** SHA-256 in hex. */
  readonly checksum: string | null;
  readonly buildpack: string | null;
  readonly given?: Given;
  readonly at: number;
};

/** Pending slug uploads on this peer, keyed by the secret in their upload URL. */
export class SlugUploads implements Disposable {
  readonly #held = new Map<string, { readonly upload: SlugUpload; readonly timer: NodeJS.Timeout }>();

  open(upload: SlugUpload): string {
    if (this.#held.size >= UPLOADS_MAX) {
      throw new PlatformError(
        'rate_limit',
        `Cannot create a slug: this host has reached its limit of ${UPLOADS_MAX} upload URLs`,
        {
          hint: 'Try again later, or use another host',
        },
      );
    }
    const secret = randomBytes(32).toString('base64url');
    const timer = setTimeout(() => this.#held.delete(secret), KEPT_MS);
    this.#held.set(secret, { upload, timer });
    return secret;
  }

  mustFind(secret: string): SlugUpload {
    const held = this.#held.get(secret);
    if (held !== undefined) return held.upload;
    throw notFound(
      'slug',
      "Couldn't find that slug.",
      'An upload URL expires after an hour. Create the slug again',
    );
  }

  /** Finds an upload and its secret by slug id. */
  find(id: string): { readonly secret: string; readonly upload: SlugUpload } | null {
    for (const [secret, { upload }] of this.#held) if (upload.id === id) return { secret, upload };
    return null;
  }

  [Symbol.dispose](): void {
    for (const { timer } of this.#held.values()) clearTimeout(timer);
    this.#held.clear();
  }
}
