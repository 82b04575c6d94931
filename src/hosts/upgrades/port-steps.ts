import { earlierPorts } from '../../ledger/published-ports/earlier-ports.ts';
import { portAccess } from '../../ledger/published-ports/port-access.ts';
import { rangeText } from '../../ledger/published-ports/port-range.ts';
import { EVERYONE } from '../../ledger/published-ports/published-types.ts';
import { withInherited } from '../../ledger/pipelines/review-rules.ts';
import { pendingUnless } from './step-notes.ts';
import type { Difference, StepSight, UpgradeStep } from './step-types.ts';
import { hostOfPreviousRelease } from '../../previous-release.ts';

export const PORT_STEPS = {
  'close-ports': {
    gain: "Ports that were published before 0.25.0 admit only what their app's `allow` and `deny` admit",
    cost: 'If you come in through such a port from outside, first publish it again with `--allow everyone`',
    forScripts: 'Other clients can no longer connect',
    docs: 'network/ports.md#who-may-connect',
    find: findOpenPorts,
    write: () => ({ type: 'port.limit' }),
  },
} satisfies Readonly<Record<string, UpgradeStep>>;

/** The note names every port that closes, because any of them may be the admin's way in. */
function findOpenPorts(sight: StepSight): readonly Difference[] {
  const { view } = sight;
  const ports = earlierPorts(view).map(({ app, port, allow }) => ({
    name: `${rangeText(port)} of ${app.name}`,
    isPublic: allow === EVERYONE,
    closes: portAccess(withInherited(view, app), { ...port, allow }).allow.length > 0,
  }));
  if (ports.length === 0) return [];
  const closing = ports.filter(({ closes }) => closes).map(({ name }) => name);
  const staying = ports.filter(({ isPublic }) => isPublic).map(({ name }) => name);
  const notes = [
    closing.length === 0
      ? 'No port closes until its app has `allow`'
      : `Closes to others: ${closing.join(', ')}`,
    ...(staying.length === 0 ? [] : [`Stays public: ${staying.join(', ')}`]),
  ];
  const older = hostOfPreviousRelease(sight.peers);
  const obstacle = older === undefined ? null : `First upgrade "${older}", or remove it if it is gone`;
  return [pendingUnless(obstacle, notes.join('. '))];
}
