import type { SourceApp } from '../source.ts';
import type { PlatformApi } from './platform-api.ts';
import * as shape from './resources.ts';

/**
 * Whether the app is still as `freeze` left it.
 * @param ended the states of dynos that cannot write
 */
export async function isFrozen(
  api: PlatformApi,
  { id }: SourceApp,
  ended: readonly string[],
): Promise<boolean> {
  const { maintenance } = await api.get(`/apps/${id}`, shape.app);
  const formation = await api.get(`/apps/${id}/formation`, shape.formation.array());
  const dynos = await api.get(`/apps/${id}/dynos`, shape.dyno.array());
  return (
    maintenance &&
    formation.every(({ quantity }) => quantity === 0) &&
    dynos.every(({ state }) => ended.includes(state))
  );
}
