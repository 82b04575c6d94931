import type { Readable } from 'node:stream';
import type { SlugFile } from '../../../../../src/interfaces/slug-files.ts';
import { matchesId } from '../../../../lib/files/blob-hash.ts';
import { oneAtATime } from '../../../../lib/waiting/one-at-a-time.ts';
import type { DockerParts } from '../parts.ts';
import { ImageFiles } from './image-files.ts';

/** A comparison reads the whole image, and most crashes have other causes. */
const COMPARE_AGAIN_MS = 24 * 3_600_000;
/** Allows for 10 GB on an SD card. */
const COMPARE_MS_MAX = 3_600_000;

export type Comparison = {
  readonly image: string;
  /** Lowest first. */
  readonly blobs: readonly SlugFile[];
  readonly tarOf: (blob: SlugFile) => () => Readable;
  /** The blobs fill only this folder. By default, they are the whole image. */
  readonly folder?: string;
  /** Nothing has failed, so a later crash still gets its own comparison. */
  readonly isPrecaution?: boolean;
};

/** Compares images with the blobs that they were made from, one at a time. */
export class ImageComparer {
  readonly #parts: Pick<DockerParts, 'engine' | 'peer' | 'closing'>;
  readonly #inTurn = oneAtATime();
  /** By the image's id. */
  readonly #comparedAt = new Map<string, number>();
  /** The last altered file, by the top blob. */
  readonly #found = new Map<string, string>();
  #waiting = 0;

  constructor(parts: Pick<DockerParts, 'engine' | 'peer' | 'closing'>) {
    this.#parts = parts;
  }

  get isBusy(): boolean {
    return this.#waiting > 0;
  }

  distrust(): void {
    this.#comparedAt.clear();
  }

  /** @returns how the image is damaged, or null if it is not, or was compared lately */
  async whyAltered(comparison: Comparison): Promise<string | null> {
    const { image, blobs } = comparison;
    for (const [each, at] of this.#comparedAt)
      if (performance.now() - at > COMPARE_AGAIN_MS) this.#comparedAt.delete(each);
    if (this.#comparedAt.has(image)) return null;
    if (comparison.isPrecaution !== true) this.#comparedAt.set(image, performance.now());
    this.#waiting += 1;
    const path = await this.#inTurn(() => this.#compare(comparison)).finally(() => (this.#waiting -= 1));
    const top = blobs.at(-1)?.id ?? '';
    // The Engine unpacks that file in its own way, so a further image would differ too.
    if (path === null || path === this.#found.get(top)) return null;
    this.#found.set(top, path);
    return `${JSON.stringify(path)} was missing or had other content`;
  }

  async #compare({ image, blobs, tarOf, folder }: Comparison): Promise<string | null> {
    for (const blob of blobs) if (!(await matchesId(blob))) return null;
    const { findAlteredFile } = await import('./altered-file.ts');
    await using files = new ImageFiles(this.#parts, image);
    const signal = AbortSignal.any([this.#parts.closing, AbortSignal.timeout(COMPARE_MS_MAX)]);
    return await findAlteredFile(blobs.map(tarOf), () => files.pack(folder), signal);
  }
}
