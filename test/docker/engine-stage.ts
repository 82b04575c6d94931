import { hash } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { pino } from 'pino';
import { openDockerRuntime } from '../../agent/dynos/runtimes/docker/docker-runtime.ts';
import type { EngineKind } from '../../scripts/lib/current-engine.ts';
import type { Runtime } from '../../src/interfaces/runtime.ts';
import type { BlobId } from '../../src/ids.ts';
import type { SlugFiles } from '../../src/interfaces/slug-files.ts';
import { makeImage, type ImageSpec } from '../helpers/images.ts';
import { keepBlob } from '../dynos/runtimes/slug.ts';
import { tempDir } from '../helpers/temp-dir.ts';
import { Recorder } from '../dynos/runtimes/recorder.ts';
import { OwnEngine, type OwnDisk } from './own-engine.ts';

type StageOptions = {
  readonly disk?: OwnDisk;
  readonly kind?: EngineKind;
  /** Disk limit per dyno. */
  readonly dynoDiskMiB?: number;
};

/** The Docker runtime on a private Engine. */
export class EngineStage implements AsyncDisposable {
  /** A temporary directory for the test. */
  readonly dir: string;
  readonly engine: OwnEngine;
  readonly runtime: Runtime;
  readonly events: Recorder;
  readonly #parts: AsyncDisposableStack;

  private constructor(dir: string, engine: OwnEngine, runtime: Runtime, parts: AsyncDisposableStack) {
    this.dir = dir;
    this.engine = engine;
    this.runtime = runtime;
    this.events = new Recorder(runtime);
    this.#parts = parts;
  }

  static async open({ disk, dynoDiskMiB, kind }: StageOptions = {}): Promise<EngineStage> {
    await using parts = new AsyncDisposableStack();
    const { path: dir } = parts.use(await tempDir('kith-engine-'));
    const engine = parts.use(await OwnEngine.start(join(dir, 'engine'), disk, kind));
    const runtime = await openRuntimeOn(engine, join(dir, 'data'), dynoDiskMiB);
    parts.defer(() => runtime.shutdown());
    const stage = new EngineStage(dir, engine, runtime, parts.move());
    await runtime.list(() => 0);
    return stage;
  }

  /** The files of an image that the runtime can start. A stage holds one at a time. */
  async image(spec: ImageSpec = {}): Promise<SlugFiles> {
    const { config, layers } = await makeImage(spec);
    const blobs = await Promise.all(layers.map((layer) => keepBlob(this.dir, gunzipSync(layer))));
    const path = join(this.dir, 'config.json');
    await writeFile(path, config);
    return { id: hash('sha256', config) as BlobId, path, layers: blobs, format: 'image' };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#parts.disposeAsync();
  }
}

/** @param dir the peer's data directory */
export async function openRuntimeOn(engine: OwnEngine, dir: string, dynoDiskMiB?: number): Promise<Runtime> {
  const log = pino({ level: process.env['KITH_TEST_LOG'] ?? 'silent' });
  const { image: stackImage, host } = engine;
  return await openDockerRuntime({
    dir,
    log,
    stackImage,
    host,
    // As root, the runtime writes its rules on this host. They must not apply to the bridge of the host's Engine.
    network: 'kith-own',
    ...(dynoDiskMiB === undefined ? {} : { dynoDiskMiB }),
  });
}
