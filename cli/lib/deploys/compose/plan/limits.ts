import {
  CPUS_MAX,
  CPUS_MIN,
  MEMORY_MIB_MAX,
  MEMORY_MIB_MIN,
  PIDS_MAX,
} from '../../../../../src/lib/limits/own-limits.ts';
import type { LimitFields } from '../../../dynos/limits.ts';
import type { Field } from '../file/field.ts';
import type { Planning } from './plan-types.ts';

/** The container settings for a service's limits. Empty if the service has a dyno size instead. */
export function planLimits(service: Field, { note }: Planning): LimitFields {
  if (service.get('x-kith').get('size').value !== null) return {};
  const resources = service.get('deploy').get('resources');
  const [limits, reservations] = [resources.get('limits'), resources.get('reservations')];
  const memory = (...fields: Field[]): number | null =>
    firstOf(
      fields.map((field) => field.mebibytes()),
      MEMORY_MIB_MIN,
      MEMORY_MIB_MAX,
    );
  const number = (field: Field): number | null => {
    const value = typeof field.value === 'string' || field.value === null ? Number(field.value) : NaN;
    if (!Number.isNaN(value)) return value;
    note(field, 'Ignored. Expected a number', { tag: 'harmless' });
    return null;
  };
  const limit = memory(limits.get('memory'), service.get('mem_limit'));
  const reserved = memory(reservations.get('memory'), service.get('mem_reservation'));
  const cpus = firstOf([limits.get('cpus'), service.get('cpus')].map(number), CPUS_MIN, CPUS_MAX);
  const pids = firstOf([limits.get('pids'), service.get('pids_limit')].map(number), 1, PIDS_MAX);
  return {
    sized: false,
    ...(limit !== null && { memory_mib: limit }),
    ...(reserved !== null && { reserved_mib: reserved }),
    ...(cpus !== null && { cpus }),
    ...(pids !== null && { pids: Math.ceil(pids) }),
  };
}

/** Both 0 and -1 stand for no limit. */
function firstOf(amounts: readonly (number | null)[], min: number, max: number): number | null {
  const amount = amounts.find((each) => each !== null && each > 0);
  return amount == null ? null : Math.min(Math.max(amount, min), max);
}
