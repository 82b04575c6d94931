import { createReadStream } from 'node:fs';
import { PassThrough, type Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import type { BlobId } from '../../../src/ids.ts';
import { hideUrlSecrets } from '../../../src/lib/names/secret-url.ts';
import type { Tasks } from '../../lib/waiting/tasks.ts';
import type { OutputLog } from '../lib/output-log.ts';
import type { BuilderOptions } from './builder-options.ts';

// The number of finished builds whose output stays in memory. Older output is read from blobs.
const OUTPUTS_KEPT = 20;
const OUTPUT_FETCH_MS = 20_000;

/** The output of running and finished builds. */
export class BuildOutputs {
  readonly #options: BuilderOptions;
  readonly #tasks: Tasks;
  readonly #outputs = new Map<string, OutputLog>();

  constructor(options: BuilderOptions, tasks: Tasks) {
    this.#options = options;
    this.#tasks = tasks;
  }

  keep(build: string, output: OutputLog, isRunning: (build: string) => boolean): void {
    this.#outputs.set(build, output);
    for (const [id] of this.#outputs) {
      if (this.#outputs.size <= OUTPUTS_KEPT) return;
      if (!isRunning(id)) this.#outputs.delete(id);
    }
  }

  read(build: string): Readable | null {
    const kept = this.#outputs.get(build);
    if (kept !== undefined) return kept.read();
    for (const app of this.#options.localPeer.view().apps.values()) {
      const blob = app.builds.get(build)?.output;
      if (blob !== undefined && blob !== null) return this.#stored(blob);
    }
    return null;
  }

  /** Streams build output from a blob, fetching it from another peer if necessary. */
  #stored(blob: BlobId): Readable {
    const { blobs, peersForReplication } = this.#options;
    const stream = new PassThrough();
    this.#tasks.run('read build output', async () => {
      try {
        await blobs.fetch(blob, peersForReplication(), AbortSignal.timeout(OUTPUT_FETCH_MS));
        await pipeline(createReadStream(blobs.path(blob), 'utf8'), withoutUrlSecrets, stream);
      } catch (err) {
        this.#options.log.debug({ blob, err }, 'build output not found');
        stream.end(' !     No reachable peer has the output of this build\n');
      }
    });
    return stream;
  }
}

/** Stored output may contain buildpack URLs with credentials. */
async function* withoutUrlSecrets(chunks: AsyncIterable<string>): AsyncIterable<string> {
  const hide = (text: string): string => text.replace(/^.*buildpack.*$/gim, hideUrlSecrets);
  let rest = '';
  for await (const chunk of chunks) {
    const end = chunk.lastIndexOf('\n') + 1;
    if (end > 0) yield hide(rest + chunk.slice(0, end));
    rest = end > 0 ? chunk.slice(end) : rest + chunk;
  }
  yield hide(rest);
}
