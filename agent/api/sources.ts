import { randomBytes } from 'node:crypto';
import { createReadStream } from 'node:fs';
import type { Readable } from 'node:stream';
import { type Got, getUrl } from '../../outside/get-url.ts';
import { closedKind } from '../../src/lib/outside/address-kind.ts';
import { portOf } from '../../src/lib/outside/ip-address.ts';
import type { UrlRules } from '../../src/lib/outside/url-rules.ts';
import { blobsInReach } from '../../src/hosts/blobs/reach.ts';
import { notFound, PlatformError } from '../../src/errors.ts';
import type { BlobId } from '../../src/ids.ts';
import type { UserEmail } from '../../src/ledger/values.ts';
import { whyEnded } from '../../src/api/people/grant.ts';
import type { Entry } from '../../src/api/people/grant.ts';
import { shownUrl } from '../../src/lib/names/secret-url.ts';
import type { Blobs } from '../../src/interfaces/blobs.ts';
import type { LocalPeer, PeerStatus } from '../../src/interfaces/local-peer.ts';
import { CheckedStream, mismatch, parseChecksum } from '../lib/archives/checked-stream.ts';
import { limitBytes } from './limit-bytes.ts';
import { fetchSource, serveSources } from './peer-sources.ts';
import type { PeerSourcesParts } from './peer-sources.ts';

export const SOURCE_KEPT_MS = 3_600_000;
/** https://devcenter.heroku.com/articles/slug-compiler: an uncompressed checkout holds at most 1 GB. */
const SOURCE_BYTES_MAX = 1024 ** 3;
const SOURCES_MAX = 200;
/** Prevents one user from using up the peer's whole limit for an hour. */
const SOURCES_OF_USER_MAX = 100;
const FETCH_WITHIN_MS = 10 * 60_000;

type Held = {
  blob: BlobId | null;
  readonly user: UserEmail;
  /** The token that requested the URL. The URL is valid only as long as that token. */
  readonly entry: Entry;
  readonly timer: NodeJS.Timeout;
};

/** Source archives waiting to be built, keyed by the secret in their upload URL. */
export class Sources implements Disposable {
  readonly #blobs: Blobs;
  readonly #localPeer: Pick<LocalPeer, 'view' | 'peers'>;
  readonly #onError: (error: unknown) => void;
  readonly #held = new Map<string, Held>();
  readonly #peers: PeerSourcesParts | null;

  constructor(
    blobs: Blobs,
    localPeer: Pick<LocalPeer, 'view' | 'peers'>,
    peers: PeerSourcesParts | null,
    onError: (error: unknown) => void,
  ) {
    this.#blobs = blobs;
    this.#localPeer = localPeer;
    this.#onError = onError;
    this.#peers = peers;
    if (peers !== null) serveSources(peers, (secret) => this.#blobOf(secret));
  }

  /** Returns a secret under which one archive can be uploaded within an hour. */
  open(user: UserEmail, entry: Entry): string {
    const own = [...this.#held.values()].filter((held) => held.user === user).length;
    if (this.#held.size >= SOURCES_MAX || own >= SOURCES_OF_USER_MAX) {
      throw new PlatformError(
        'rate_limit',
        `Too many source URLs: ${this.#held.size} are active on this host, ${own} of them yours`,
        {
          hint: 'Try again later, or use another host',
        },
      );
    }
    const secret = randomBytes(32).toString('base64url');
    const timer = setTimeout(() => {
      this.#forget(secret).catch(this.#onError);
    }, SOURCE_KEPT_MS);
    this.#held.set(secret, { blob: null, user, entry, timer });
    return secret;
  }

  /** The token that requested this secret's URL. */
  entryOf(secret: string): Entry {
    return this.#mustFind(secret).entry;
  }

  async put(secret: string, archive: Readable): Promise<void> {
    const held = this.#mustFind(secret);
    const { id } = await this.#blobs.write(archive.compose(limitBytes('source', SOURCE_BYTES_MAX)));
    const before = held.blob;
    held.blob = id;
    await this.drop(before);
  }

  read(secret: string): Readable {
    const { blob } = this.#mustFind(secret);
    if (blob !== null) return createReadStream(this.#blobs.path(blob));
    throw notFound(
      'source',
      'Cannot read the source: it has not been uploaded yet',
      'PUT a .tar.gz to its put_url first',
    );
  }

  /** Streams the archive at one of our source URLs, or at an external URL. The stream fails on a checksum mismatch. */
  async readUrl(url: string, checksum: string | null): Promise<Readable> {
    const secret = secretOf(url);
    const isHeld = secret !== null && this.#held.has(secret);
    const archive = isHeld
      ? this.read(secret)
      : ((await this.#readElsewhere(secret)) ?? (await this.#fetch(url)));
    return checksum === null
      ? archive
      : archive.compose(new CheckedStream('source', parseChecksum(checksum)));
  }

  /**
   * Stores the archive at a source URL as a blob, which is kept while the ledger refers to it.
   * @param checksum the expected `SHA256:…`, or null to skip the check
   */
  async keep(url: string, checksum: string | null): Promise<BlobId> {
    const wanted = checksum === null ? null : parseChecksum(checksum);
    const secret = secretOf(url);
    if (secret !== null && this.#held.has(secret)) {
      const { blob } = this.#mustFind(secret);
      if (blob === null) this.read(secret);
      else if (wanted === null || blob === wanted) return blob;
      else throw mismatch('source', wanted, blob);
    }
    const found = secret === null || this.#peers === null ? null : await fetchSource(this.#peers, secret);
    if (found !== null && (wanted === null || found === wanted)) return found;
    const { id } = await this.#blobs.write(
      (await this.#fetch(url)).compose(new CheckedStream('source', wanted)),
    );
    return id;
  }

  [Symbol.dispose](): void {
    for (const { timer } of this.#held.values()) clearTimeout(timer);
    this.#held.clear();
  }

  /** The blob uploaded to this peer under a secret, if its URL is still valid. */
  #blobOf(secret: string): BlobId | null {
    const held = this.#held.get(secret);
    return held === undefined || whyEnded(this.#localPeer.view(), held.entry, Date.now()) !== null
      ? null
      : held.blob;
  }

  /** Fetches an archive uploaded to another peer. The local copy is dropped after reading. */
  async #readElsewhere(secret: string | null): Promise<Readable | null> {
    const blob = secret === null || this.#peers === null ? null : await fetchSource(this.#peers, secret);
    if (blob === null) return null;
    const archive = createReadStream(this.#blobs.path(blob));
    return archive.once('close', () => {
      this.drop(blob).catch(this.#onError);
    });
  }

  async #fetch(url: string): Promise<Readable> {
    const { allowedNetworks: allowed } = this.#localPeer.view();
    if (secretOf(url) === null) return await fetchArchive(url, { allowed });
    const peers = this.#localPeer.peers();
    return await fetchArchive(url, { allowed, isKnown: (place) => isApiOfPeer(peers, place) });
  }

  #mustFind(secret: string): Held {
    const held = this.#held.get(secret);
    if (held === undefined) {
      throw notFound(
        'source',
        "Couldn't find that source.",
        'A source URL expires after an hour. Create a new one with POST /sources',
      );
    }
    const why = whyEnded(this.#localPeer.view(), held.entry, Date.now());
    if (why === null) return held;
    throw new PlatformError('forbidden', `This source URL is no longer valid: ${why}`);
  }

  async #forget(secret: string): Promise<void> {
    const blob = this.#held.get(secret)?.blob ?? null;
    this.#held.delete(secret);
    await this.drop(blob);
  }

  /** Removes an archive, such as one returned by `keep`, unless it is still in use. */
  async drop(blob: BlobId | null): Promise<void> {
    const isHeld = [...this.#held.values()].some((held) => held.blob === blob);
    // An upload may be identical to a blob that the ledger refers to, which must be kept.
    if (blob !== null && !isHeld && !blobsInReach(this.#localPeer.view()).has(blob))
      await this.#blobs.remove(blob);
  }
}

/** Extracts the secret from a source URL issued by any peer. */
function secretOf(url: string): string | null {
  return /\/sources\/([A-Za-z0-9_-]+)$/.exec(url)?.[1] ?? null;
}

/** Whether an address is a peer's API. The peer may run on this same host. */
function isApiOfPeer(
  peers: readonly PeerStatus[],
  { address, port }: { readonly address: string; readonly port: number },
): boolean {
  return peers.some(({ facts }) => {
    if (facts === null) return false;
    const api = URL.parse(`http://${facts.addrs.api}`);
    if (api === null || portOf(api) !== port) return false;
    const hosts = [api.hostname.replace(/^\[|\]$/g, ''), ...facts.hosts];
    return hosts.includes(address) || closedKind(address) === 'loopback';
  });
}

async function fetchArchive(url: string, rules: UrlRules): Promise<Readable> {
  if (!/^https?:$/.test(URL.canParse(url) ? new URL(url).protocol : '')) {
    throw new PlatformError(
      'invalid_params',
      `Cannot fetch the source: "${shownUrl(url).slice(0, 200)}" is not an http or https URL`,
      {
        hint: 'Create a URL for source_blob with POST /sources',
      },
    );
  }
  let found: Got;
  try {
    found = await getUrl(url, { rules, signal: AbortSignal.timeout(FETCH_WITHIN_MS) });
  } catch (cause) {
    if (cause instanceof PlatformError) throw cause;
    throw new PlatformError('invalid_params', `Cannot fetch the source from "${new URL(url).host}"`, {
      hint: 'The source_blob URL must be reachable from this host',
      cause,
    });
  }
  if (found.status >= 200 && found.status < 300)
    return found.body.compose(limitBytes('source', SOURCE_BYTES_MAX));
  found.body.destroy();
  throw new PlatformError(
    'invalid_params',
    `Cannot fetch the source: "${new URL(url).host}" responded with status ${found.status}`,
  );
}
