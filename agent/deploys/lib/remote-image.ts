import { createHash, hash } from 'node:crypto';
import { text } from 'node:stream/consumers';
import type { Got } from '../../../outside/get-url.ts';
import { PlatformError } from '../../../src/errors.ts';
import { DIGEST_PATTERN, shortDigest, type ImageName } from '../../../src/lib/names/image-name.ts';
import {
  chooseManifest,
  MANIFEST_TYPES,
  nodeArch,
  parseImageConfig,
  parseManifest,
  unusableImage,
  type Descriptor,
  type ImageManifest,
} from '../../../src/lib/images/manifest.ts';
import { refusal } from './registry-errors.ts';
import { ATTEMPTS_MAX, type RegistrySession } from './registry-session.ts';
import { readVersion } from '../../../src/deploys/images/read-version.ts';

/** `digest` is that of the outermost index or manifest, which `docker pull` prints too. */
export type ResolvedImage = { readonly digest: string; readonly manifest: ImageManifest };

const ACCEPT = { Accept: MANIFEST_TYPES.join(', ') };
const INDEXES_MAX = 3;

/** Reads one image from a registry, and verifies everything that has a digest. */
export class RemoteImage {
  readonly #session: RegistrySession;
  readonly #name: ImageName;

  constructor(session: RegistrySession, name: ImageName) {
    this.#session = session;
    this.#name = name;
  }

  /** The digest according to a HEAD request, which Docker Hub does not count as a pull. Null if it does not tell. */
  async peek(signal: AbortSignal): Promise<string | null> {
    const { repository, reference } = this.#name;
    const { status, body } = await this.#session.get(
      `${repository}/manifests/${reference}`,
      { method: 'HEAD', headers: ACCEPT },
      signal,
    );
    body.destroy();
    const digest = String(body.headers['docker-content-digest']);
    return status === 200 && DIGEST_PATTERN.test(digest) ? digest : null;
  }

  /** @param archs acceptable architectures, best first */
  async resolve(archs: readonly string[], signal: AbortSignal): Promise<ResolvedImage> {
    const top = await this.#manifest(this.#name.reference, signal);
    let found = parseManifest(top.toString());
    for (let depth = 1; 'manifests' in found; depth += 1) {
      if (depth > INDEXES_MAX) throw unusableImage(`it has more than ${INDEXES_MAX} nested indexes`);
      found = parseManifest((await this.#manifest(chooseManifest(found, archs).digest, signal)).toString());
    }
    return { digest: `sha256:${hash('sha256', top)}`, manifest: found };
  }

  /** The architectures for which the registry has the image. */
  async architectures(signal: AbortSignal): Promise<readonly string[]> {
    const found = parseManifest((await this.#manifest(this.#name.reference, signal)).toString());
    const names =
      'manifests' in found
        ? found.manifests.flatMap(({ platform }) => (platform?.os === 'linux' ? platform.architecture : []))
        : [parseImageConfig(await text(this.blob(found.config, signal))).architecture];
    return [...new Set(names.map(nodeArch))];
  }

  /** Downloads only the image's configuration. */
  async version(manifest: ImageManifest, signal: AbortSignal): Promise<ReturnType<typeof readVersion>> {
    return readVersion(
      this.#name,
      parseImageConfig(await text(this.blob(manifest.config, signal))),
      manifest,
    );
  }

  /** Streams a blob, resuming after broken connections. Throws at the end if it does not match its digest. */
  async *blob({ digest, size }: Descriptor, signal: AbortSignal): AsyncGenerator<Buffer> {
    const hashed = createHash('sha256');
    let offset = 0;
    for (let failures = 0; offset < size; failures += 1) {
      if (failures === ATTEMPTS_MAX) {
        throw new PlatformError(
          'unavailable',
          `The download of ${shortDigest(digest)} keeps stopping at ${offset} of ${size} bytes`,
          {
            hint: 'Deploy again. Finished layers are kept',
          },
        );
      }
      if (failures > 0) await this.#session.backOff(failures, signal);
      for await (const chunk of this.#from(digest, offset, signal)) {
        failures = 0;
        offset += chunk.length;
        if (offset > size) throw mismatch(digest);
        hashed.update(chunk);
        yield chunk;
      }
    }
    if (`sha256:${hashed.digest('hex')}` !== digest) throw mismatch(digest);
  }

  /** Ends early if the connection breaks. */
  async *#from(digest: string, offset: number, signal: AbortSignal): AsyncGenerator<Buffer> {
    const headers = offset === 0 ? {} : { Range: `bytes=${offset}-` };
    const got = await this.#session.get(`${this.#name.repository}/blobs/${digest}`, { headers }, signal);
    if (got.status !== 200 && got.status !== 206)
      throw await refusal(this.#session.way, `the blob ${shortDigest(digest)}`, got);
    // A server may ignore the range.
    let skip = got.status === 200 ? offset : 0;
    try {
      for await (const chunk of got.body as AsyncIterable<Buffer>) {
        if (chunk.length > skip) yield chunk.subarray(skip);
        skip = Math.max(0, skip - chunk.length);
      }
    } catch {
      signal.throwIfAborted();
    }
  }

  async #manifest(reference: string, signal: AbortSignal): Promise<Buffer> {
    const path = `${this.#name.repository}/manifests/${reference}`;
    const send = (): Promise<Got> => this.#session.get(path, { headers: ACCEPT }, signal);
    const bytes = await this.#session.read(`"${this.#name.text}"`, send, signal);
    if (DIGEST_PATTERN.test(reference) && reference !== `sha256:${hash('sha256', bytes)}`)
      throw mismatch(reference);
    return bytes;
  }
}

function mismatch(digest: string): PlatformError {
  return unusableImage(`the registry sent data that does not match the digest ${shortDigest(digest)}`);
}
