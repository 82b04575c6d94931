/*
 * Starts an upgrade for a client that cannot unpack a package. A child process calls `startUpgrade` with the caller's
 * token, so the checks of `kith upgrade` apply, including that of the signature.
 */
import { createWriteStream } from 'node:fs';
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import type { OrderEvent } from '../../../src/api/install-messages.ts';
import { explain, PlatformError } from '../../../src/errors.ts';
import { FLOOR_MIB } from '../../../src/lib/limits/disk-need.ts';
import { RoomKeeper } from '../../lib/files/keep-room.ts';
import { startChild } from './child.ts';

type Parts = {
  readonly dir: string;
  readonly isAllowed: boolean;
  readonly apiUrl: () => string;
  readonly closing: AbortSignal;
};
type Upload = {
  readonly format: 'deb' | 'tgz';
  readonly bytes: AsyncIterable<Uint8Array>;
  readonly signature: string | null;
  readonly token: string;
};

const PREPARE_MS_MAX = 3_600_000;

export class PackageUpgrades {
  readonly #parts: Parts;
  #isBusy = false;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** @returns the warnings, line by line */
  async start({ format, bytes, signature, token }: Upload): Promise<readonly string[]> {
    const { dir, isAllowed } = this.#parts;
    if (!isAllowed)
      throw new PlatformError('conflict', 'This host has the setting `upgrades` off', {
        hint: 'Send the package to another host',
      });
    if (this.#isBusy)
      throw new PlatformError('conflict', 'This host is already preparing a package', {
        hint: 'Wait a few minutes',
      });
    const clear = (): Promise<void> => rm(dir, { recursive: true, force: true, maxRetries: 5 });
    this.#isBusy = true;
    try {
      await clear();
      await mkdir(dir, { mode: 0o700 });
      const file = join(dir, `kith.${format}`);
      // With less room, the bundle could not be stored either.
      await pipeline(bytes, new RoomKeeper(dir, FLOOR_MIB).stream(), createWriteStream(file));
      if (signature !== null) await writeFile(`${file}.sig`, signature);
      return await this.#run(file, token);
    } finally {
      await clear().finally(() => (this.#isBusy = false));
    }
  }

  async #run(file: string, token: string): Promise<readonly string[]> {
    const { dir, apiUrl, closing } = this.#parts;
    const warnings: string[] = [];
    const late = AbortSignal.timeout(PREPARE_MS_MAX);
    const onEvent = (event: OrderEvent): void => {
      if (event.tag === 'warning') warnings.push(...event.text.split('\n').map((line) => `Warning: ${line}`));
    };
    try {
      const order = { tag: 'upgrade', file, base: apiUrl(), token, dir } as const;
      await startChild(order, { workDir: dir, signal: AbortSignal.any([closing, late]), onEvent }).result;
      return warnings;
    } catch (cause) {
      // A warning may hold the reason, such as why an architecture was skipped.
      const reason = late.aborted ? 'Timed out preparing the package' : explain(cause);
      throw new PlatformError('invalid_params', [...warnings, ...reason.split('\n')].join('. '), { cause });
    }
  }
}
