import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { SlugRef } from '../../../src/ledger/releases/release-types.ts';
import type { Api } from '../api.ts';

/** A client must get its answer even if the code is slow to arrive. */
const FETCH_MS_MAX = 15_000;

/** `mustKeepMounts`, for a request that releases finished code. */
export async function keepMounts(
  api: Api,
  app: App,
  slug: SlugRef | null | undefined,
  config?: App['config'],
): Promise<void> {
  if (slug == null) return;
  const { mustKeepMounts } = await import('../../lib/must-keep-mounts.ts');
  await mustKeepMounts(api, app, slug, AbortSignal.timeout(FETCH_MS_MAX), config);
}
