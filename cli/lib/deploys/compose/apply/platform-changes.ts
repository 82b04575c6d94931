import { ONE_ARCHITECTURE } from '../../../../../src/lib/settings/one-architecture.ts';
import { changeIf, readLive, type Change, type Comparison } from './change.ts';

/** A service that names its platform gets no variant for another architecture. */
export async function platformChanges(comparison: Comparison): Promise<readonly Change[]> {
  const { context, path, service } = comparison;
  if (service.hasPlatform !== true) return [];
  const live = await readLive(comparison, `${comparison.path}/features`);
  const isOff = live?.some(({ name, enabled }) => name === ONE_ARCHITECTURE && !enabled) ?? true;
  return changeIf(isOff, 'keep it on one architecture', () =>
    context.api.patch(`${path}/features/${ONE_ARCHITECTURE}`, { enabled: true }),
  );
}
