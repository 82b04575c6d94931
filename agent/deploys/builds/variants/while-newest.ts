import { PlatformError } from '../../../../src/errors.ts';
import type { ClusterBuilds } from '../../../../src/interfaces/builds.ts';
import type { LocalPeer } from '../../../../src/interfaces/local-peer.ts';
import type { VariantJob } from '../../../../src/interfaces/variants.ts';
import { NoVariant } from '../../../../src/deploys/variants/no-variant.ts';
import { whyNotRepeat } from '../../../../src/deploys/variants/slug-history.ts';

export type NewestParts = {
  readonly localPeer: Pick<LocalPeer, 'view'>;
  readonly clusterBuilds: Pick<ClusterBuilds, 'underWay'>;
};

const LOOK_MS = 1_000;

/** Runs a build only while its app has no newer one, finished or not. See `whyNotRepeat`. */
export async function whileNewest<T>(
  { localPeer, clusterBuilds }: NewestParts,
  job: VariantJob,
  build: (job: VariantJob) => Promise<T>,
): Promise<T> {
  const { app, slug } = job;
  const check = async (): Promise<void> => {
    const pending = await clusterBuilds.underWay(app.id);
    const why = whyNotRepeat(localPeer.view().apps.get(app.id) ?? app, slug);
    if (why !== null) throw new NoVariant(why);
    if (pending.some((each) => each.build !== slug.deploy))
      throw new PlatformError('conflict', `a newer deploy of "${app.name}" has begun`);
  };
  await check();
  const overtaken = new AbortController();
  using _ = setInterval(() => void check().catch((error: unknown) => overtaken.abort(error)), LOOK_MS);
  try {
    return await build({ ...job, signal: AbortSignal.any([job.signal, overtaken.signal]) });
  } catch (error) {
    overtaken.signal.throwIfAborted();
    throw error;
  }
}
