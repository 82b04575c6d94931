/* Stopping an app scales it to zero in one request, so that the ledger remembers the scale. See `scaleFormation`. */
import type { ApiClient } from '../client.ts';
import type { FormationResource } from './formation.ts';

type Scale = { readonly type: string; readonly quantity: number };

/** Also pauses the app's jobs. */
export async function stopApp(api: ApiClient, app: string): Promise<void> {
  const formation = await api.get(`/apps/${app}/formation`);
  await stopOrStart(api, app, 'stop', scaleAtStop(formation), formation);
}

/** Also resumes the jobs that the stop paused. */
export async function startApp(api: ApiClient, app: string): Promise<void> {
  const formation = await api.get(`/apps/${app}/formation`);
  await stopOrStart(api, app, 'start', scaleAtStart(formation), formation);
}

/** Sends a Stop or a Start. The request needs an update, so one that scales nothing only names a type. */
export async function stopOrStart(
  api: ApiClient,
  app: string,
  action: 'stop' | 'start',
  scale: readonly Scale[],
  formation: readonly FormationResource[],
): Promise<readonly FormationResource[]> {
  const updates = scale.length > 0 ? [...scale] : formation.slice(0, 1).map(({ type }) => ({ type }));
  return updates.length === 0 ? [] : await api.patch(`/apps/${app}/formation`, { updates, action });
}

export function scaleAtStop(formation: readonly FormationResource[]): Scale[] {
  return formation.filter(({ quantity }) => quantity > 0).map(({ type }) => ({ type, quantity: 0 }));
}

/** Empty if the app runs. Without a remembered scale, `web` or the only process type gets one dyno. */
export function scaleAtStart(formation: readonly FormationResource[]): Scale[] {
  if (formation.some(({ quantity }) => quantity > 0)) return [];
  const earlier = formation.flatMap(({ type, stopped_quantity: quantity }) =>
    quantity === undefined ? [] : { type, quantity },
  );
  if (earlier.length > 0) return earlier;
  const types = formation.filter(({ type, command }) => type !== 'release' && command !== '');
  return types
    .filter(({ type }) => type === 'web' || types.length === 1)
    .map(({ type }) => ({ type, quantity: 1 }));
}
