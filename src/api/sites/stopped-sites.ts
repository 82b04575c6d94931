import type { RolloutResource } from './rollout.ts';

export type PlanChange = Partial<Pick<RolloutResource, 'to' | 'quantities'>> & { readonly enabled?: boolean };

/** The names of the sites that a change would leave without a web dyno, or without any dyno. */
export function stoppedSites(
  { ordered_at: sites, process_types: types, holds }: RolloutResource,
  { enabled, to, quantities = {} }: PlanChange,
): readonly string[] {
  const left = [...types, ...Object.keys(quantities)].filter((type) => quantities[type] !== 0);
  const isScaledAway = types.some((type) => quantities[type] === 0 && (type === 'web' || left.length === 0));
  return sites
    .filter(
      ({ id, name }) =>
        enabled === false ||
        to?.every((kept) => kept !== id && kept !== name) === true ||
        (isScaledAway && !Object.hasOwn(holds, name)),
    )
    .map(({ name }) => name);
}
