import type { PlacementRules } from '../../../src/api/dynos/placement-rules.ts';

export function rulePath<Rule extends keyof PlacementRules>(
  app: string,
  type: string,
  rule: Rule,
): `/kith/apps/${string}/formation/${string}/${Rule}` {
  return `/kith/apps/${encodeURIComponent(app)}/formation/${encodeURIComponent(type)}/${rule}`;
}

/** For example `singleton` and `pinned to pi with /dev/ttyUSB0`. */
export function describeRules({ singleton, pin }: PlacementRules): readonly string[] {
  const marks = singleton === true ? ['singleton'] : [];
  if (pin === undefined) return marks;
  const devices = pin.devices.length === 0 ? '' : ` with ${pin.devices.join(' ')}`;
  return [...marks, `pinned to ${pin.peer.name}${devices}`];
}
