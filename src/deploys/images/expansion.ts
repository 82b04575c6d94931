import { PlatformError } from '../../errors.ts';
import { shortDigest } from '../../lib/names/image-name.ts';

const MIB = 1024 ** 2;
const GIB = 1024 ** 3;
const LAYER_GIB_MAX = 64;
/** Programs and models unpack to a few times their compressed size. Only runs of zeros and the like come near this. */
const USUAL_TIMES_MAX = 100;
/** Leaves room for files that a database reserves in advance. */
const EXCESS_GIB_MAX = 8;
const EXCESS_BYTES_MIN = 64 * MIB;
const HINT =
  'Look for large sparse or zero-filled files, such as /var/log/lastlog, and create them when the app starts';

type Size = { readonly packedBytes: number; readonly diskBytes: number };

/**
 * Watches how far the layers of one image expand, because a few MB can unpack to more than a disk holds. A layer's
 * excess is what it unpacks to beyond 100 times its compressed size.
 */
export class Expansion {
  readonly #diffs: readonly string[];
  /** The layers that have an excess. */
  readonly #inflated = new Map<string, Size>();

  /** @param diffs the digests of the image's layers. A repeated layer is unpacked again, so it counts again */
  constructor(diffs: readonly string[]) {
    this.#diffs = diffs;
  }

  /** Takes a layer's size so far. Throws `invalid_params` as soon as the image exceeds a limit. */
  note(diff: string, size: Size): void {
    const layer = `its layer ${shortDigest(diff)}`;
    if (size.diskBytes > LAYER_GIB_MAX * GIB)
      throw refused(`${layer} unpacks to more than the limit of ${LAYER_GIB_MAX} GiB`);
    if (excessOf(size) < EXCESS_BYTES_MIN) return void this.#inflated.delete(diff);
    this.#inflated.set(diff, size);
    if (
      this.#diffs.reduce((sum, each) => sum + excessOf(this.#inflated.get(each)), 0) <=
      EXCESS_GIB_MAX * GIB
    )
      return;
    throw refused(
      `${layer} is too large when unpacked. The limit for an image is ${USUAL_TIMES_MAX} times each layer's compressed size, plus ${EXCESS_GIB_MAX} GiB in all`,
    );
  }

  /** Such a layer must be measured whenever an image uses it. */
  isInflated(diff: string): boolean {
    return this.#inflated.has(diff);
  }

  warnings(): readonly string[] {
    return [...this.#inflated].map(
      ([diff, { packedBytes, diskBytes }]) =>
        `The layer ${shortDigest(diff)} unpacks from ${Math.ceil(packedBytes / 1024)} KiB to ${Math.round(diskBytes / MIB)} MiB on every host that runs it. ${HINT}`,
    );
  }
}

function excessOf(size: Size | undefined): number {
  return size === undefined ? 0 : size.diskBytes - USUAL_TIMES_MAX * size.packedBytes;
}

function refused(found: string): PlatformError {
  return new PlatformError('invalid_params', `Cannot use the image: ${found}`, { hint: HINT });
}
