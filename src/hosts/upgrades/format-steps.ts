import { FORMAT } from '../../ledger/format.ts';
import { naming, pendingUnless } from './step-notes.ts';
import type { Difference, StepSight, UpgradeStep } from './step-types.ts';

export const FORMAT_STEPS = {
  'new-features': {
    gain: 'Turns on the features that need this version on every host',
    cost: 'You can no longer go back to the previous version. Kith does this by itself a day after the last host has upgraded, even if you decline',
    forScripts: 'A downgrade fails, and so does the join of a host with the previous version',
    docs: 'hosts/upgrades.md#finish-the-upgrade',
    find: findOldFormat,
    write: () => ({ type: 'cluster.format', format: FORMAT }),
  },
} satisfies Readonly<Record<string, UpgradeStep>>;

function findOldFormat({ view, peers }: StepSight): readonly Difference[] {
  if (view.format >= FORMAT) return [];
  const behind = peers
    .filter(({ facts, remembered }) => ((facts ?? remembered)?.format ?? 0) < FORMAT)
    .map(({ peer, name = peer }) => ({ name }));
  return [pendingUnless(naming('First upgrade these hosts, or remove them if they are gone', behind), null)];
}
