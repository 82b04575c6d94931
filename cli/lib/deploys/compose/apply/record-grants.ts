import { rangeKey } from '../../../../../src/ledger/published-ports/port-range.ts';
import type { Change, Comparison } from './change.ts';
import { withConsent } from './privilege-changes.ts';
import { MARKER_VAR } from '../../../../../src/lib/settings/compose-marker.ts';

/**
 * Lists ports, privileges and rules in the marker before these steps change them. After an interruption the changes
 * would otherwise look like an admin's own, and stay when they leave the file.
 */
export function withGrantsRecorded(comparison: Comparison, changes: readonly Change[]): readonly Change[] {
  const { context, path, service, marker } = comparison;
  const { rules = {} } = marker;
  const wanted = {
    published: service.published.map(rangeKey),
    privileges: withConsent(marker, comparison).privileges ?? [],
    changingRules: Object.keys(rules).filter((key) => rules[key] !== service.rules[key]),
  };
  const longer = (['published', 'privileges', 'changingRules'] as const).flatMap((name) => {
    const before = marker[name] ?? [];
    const added = wanted[name].filter((key) => !before.includes(key));
    return added.length === 0 ? [] : [[name, [...before, ...added]] as const];
  });
  const [first, ...rest] = changes;
  if (first === undefined || longer.length === 0) return changes;
  const apply = async (): Promise<unknown> => {
    const next = JSON.stringify({ ...marker, ...Object.fromEntries(longer) });
    await context.api.patch(`${path}/config-vars`, { [MARKER_VAR]: next });
    return await first.apply();
  };
  return [{ ...first, apply }, ...rest];
}
