import { dirname, join } from 'node:path';
import type Docker from 'dockerode';
import type { BuilderWish } from '../../../../src/deploys/builds/builder-wish.ts';
import type { DockerfileNeeds } from '../../../../src/deploys/builds/dockerfile-needs.ts';
import { PlatformError } from '../../../../src/errors.ts';
import type { AppId } from '../../../../src/ids.ts';
import { reasonOf, within } from '../../../lib/docker/engine.ts';
import { trimCache } from './buildkit.ts';
import { startConfinedEngine, type ConfinedEngine, type EngineJob } from './confined-engine.ts';
import {
  CACHE_BYTES_MAX,
  cacheBytes,
  cachedApps,
  cacheName,
  evictCaches,
  removeCache,
} from './engine-caches.ts';

/** Disposing it trims its cache. */
export type ImageBuilder = AsyncDisposable & {
  readonly tag: 'classic' | 'confined';
  /** The app wanted BuildKit, which this host cannot confine. */
  readonly isFallback?: true;
  /** The Engine that builds, and then has the image. */
  readonly docker: Docker;
};

type BuilderJob = EngineJob & {
  readonly app: AppId;
  readonly builder: BuilderWish;
  readonly recordPath: string;
};

const TRIM_MS_MAX = 120_000;

export async function openBuilder(
  job: BuilderJob,
  { buildKit: need }: DockerfileNeeds,
): Promise<ImageBuilder> {
  const {
    engine: { docker },
    builder,
    print,
    signal,
  } = job;
  const classic: ImageBuilder = { tag: 'classic', docker, [Symbol.asyncDispose]: () => Promise.resolve() };
  if (builder === 'classic') return classic;
  try {
    const confined = await startWithCache(job);
    return { tag: 'confined', docker: confined.docker, [Symbol.asyncDispose]: () => close(job, confined) };
  } catch (cause) {
    signal.throwIfAborted();
    print(` !     This host cannot run BuildKit with a memory limit and the firewall: ${reasonOf(cause)}`);
    if (need === null) return { ...classic, isFallback: true };
    throw new PlatformError('build_failed', `the Dockerfile needs BuildKit for "${need}"`, {
      hint: 'Push to another peer, or build the image on your computer: see `kith help container:push`',
      cause,
    });
  }
}

/** After a power cut, the cache may be too damaged for the Engine to start. */
async function startWithCache(job: BuilderJob): Promise<ConfinedEngine> {
  const { engine, app, signal } = job;
  const start = (): Promise<ConfinedEngine> =>
    startConfinedEngine(job, cacheName(engine.owner, app)).catch(async (error: unknown) => {
      signal.throwIfAborted();
      await removeCache(engine, app);
      throw error;
    });
  return (await cachedApps(engine)).includes(app) ? start().catch(start) : start();
}

async function close({ engine, app, recordPath }: BuilderJob, confined: ConfinedEngine): Promise<void> {
  await using _ = confined;
  const trim = async (): Promise<void> => {
    await trimCache(confined.docker, CACHE_BYTES_MAX / 2);
    await evictCaches(
      engine,
      join(dirname(recordPath), '.buildkit-sizes'),
      app,
      await cacheBytes(confined.docker),
    );
  };
  // A failure only costs disk space, and the next build retries.
  await within(TRIM_MS_MAX, 'a request to trim its cache', trim()).catch(() => undefined);
}
