import { poll } from '../../../api/poll.ts';
import type { SourceApp } from '../source.ts';
import type { PlatformApi } from './platform-api.ts';
import * as shape from './resources.ts';
import { orAbsent } from '../../../api/or-absent.ts';

const STOP_MS = 5 * 60_000;

/**
 * Maintenance mode only blocks requests, so workers and one-off dynos are stopped too.
 * @param ended the states of dynos that need no waiting for
 */
export async function freeze(
  api: PlatformApi,
  { id, name }: SourceApp,
  ended: readonly string[],
): Promise<void> {
  const path = `/apps/${id}`;
  await api.write('PATCH', path, { maintenance: true });
  const formation = await api.get(`${path}/formation`, shape.formation.array());
  const updates = formation.filter(({ quantity }) => quantity > 0).map(({ type }) => ({ type, quantity: 0 }));
  if (updates.length > 0) await api.write('PATCH', `${path}/formation`, { updates });
  const told = new Set<string>();
  await poll(
    async () => {
      const dynos = await api.get(`${path}/dynos`, shape.dyno.array());
      const running = dynos.filter(({ state }) => !ended.includes(state));
      for (const dyno of running.filter(
        (each) => !told.has(each.id) && !updates.some(({ type }) => type === each.type),
      )) {
        told.add(dyno.id);
        await orAbsent(api.write('POST', `${path}/dynos/${dyno.id}/actions/stop`, {}));
      }
      return running.length === 0 || null;
    },
    {
      everyMs: api.world.pollMs,
      withinMs: STOP_MS,
      lateMessage: `"${name}" still has dynos at ${api.access.label} after 5 minutes`,
      hint: 'Turn off autoscaling and schedulers there, then try again',
    },
  );
}

export async function thaw(api: PlatformApi, { id, formation, isInMaintenance }: SourceApp): Promise<void> {
  const updates = formation
    .filter(({ quantity }) => quantity > 0)
    .map(({ type, quantity }) => ({ type, quantity }));
  if (updates.length > 0) await api.write('PATCH', `/apps/${id}/formation`, { updates });
  await api.write('PATCH', `/apps/${id}`, { maintenance: isInMaintenance });
}
