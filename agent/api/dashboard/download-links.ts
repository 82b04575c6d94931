import { randomBytes, randomUUID } from 'node:crypto';
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Readable } from 'node:stream';
import { PASSPHRASE_HEADER } from '../../../src/api/data/backup.ts';
import { type DownloadResource, DOWNLOAD_HEADER } from '../../../src/api/data/download.ts';
import type { BodyOf } from '../../../src/api/endpoint.ts';
import type { downloadEndpoints } from '../../../src/api/endpoints/downloads.ts';
import { errorResource } from '../../../src/api/error.ts';
import { notFound, PlatformError } from '../../../src/errors.ts';

const LINK_PATH = /^\/kith\/downloads\/([\w-]+)\/file$/;
const VALID_MS = 60_000;
const LINKS_PER_USER_MAX = 20;

type Wish = BodyOf<typeof downloadEndpoints.create> & { readonly authorization: string | undefined };
type Link = { readonly user: string; wish: Wish | null; shown: DownloadResource };

/**
 * A browser streams a file to disk only from a plain link, which cannot carry a token. Each link stands for one request
 * of its creator. Token and rights are checked when it is followed, as for any other request.
 */
export class DownloadLinks {
  readonly #byId = new Map<string, Link>();

  create(user: string, wish: Wish): DownloadResource {
    const id = randomBytes(24).toString('base64url');
    const shown: DownloadResource = { id, state: 'waiting', error: null };
    this.#add({ user, wish, shown });
    setTimeout(() => {
      if (this.#byId.get(id)?.wish !== null) this.#byId.delete(id);
    }, VALID_MS).unref();
    return shown;
  }

  /** Keeps the cause if a download without a link breaks off. */
  watch(user: string, file: Readable, response: ServerResponse): void {
    const id = randomUUID();
    response.setHeader(DOWNLOAD_HEADER, id);
    file.once('error', (error) => {
      if (error instanceof PlatformError)
        this.#add({ user, wish: null, shown: { id, state: 'failed', error: errorResource(error) } });
    });
  }

  /** Drops the user's oldest link if they have too many. */
  #add(added: Link): void {
    const own = [...this.#byId].filter(([, link]) => link.user === added.user);
    for (const [old] of own.slice(0, 1 - LINKS_PER_USER_MAX)) this.#byId.delete(old);
    this.#byId.set(added.shown.id, added);
  }

  show(user: string, id: string): DownloadResource {
    const link = this.#byId.get(id);
    if (link?.user !== user) throw expiredLink();
    return link.shown;
  }

  /**
   * Turns a request for a valid link into the request that it stands for.
   * @returns a function that records a refusal, which browsers do not show. Null for all other requests
   */
  follow(message: IncomingMessage, response: ServerResponse): ((error: PlatformError) => void) | null {
    const link = this.#byId.get(LINK_PATH.exec(message.url ?? '')?.[1] ?? '');
    if (link?.wish == null || message.method !== 'GET') return null;
    const { path, file_name: name, authorization, passphrase = '' } = link.wish;
    const update = (change: Partial<DownloadResource>): void => {
      link.shown = { ...link.shown, ...change };
    };
    link.wish = null;
    message.url = path;
    message.headers.authorization = authorization;
    message.headers[PASSPHRASE_HEADER] = Buffer.from(passphrase).toString('base64');
    // A dyno's file must never open as a page of the dashboard's origin.
    response.setHeader('Content-Disposition', `attachment; filename="${name}"`);
    response.setHeader('X-Content-Type-Options', 'nosniff');
    update({ state: 'sending' });
    const fail = (error: PlatformError): void => update({ state: 'failed', error: errorResource(error) });
    response.once('close', () => {
      // Damage to a backup shows only after its last byte.
      if (response.errored instanceof PlatformError) fail(response.errored);
      else update({ state: response.writableFinished && response.statusCode === 200 ? 'sent' : 'failed' });
    });
    return fail;
  }
}

export function expiredLink(): PlatformError {
  return notFound(
    'download',
    'This download link has expired or was already used',
    'Start the download again',
  );
}
