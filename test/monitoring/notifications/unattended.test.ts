import { expect, test } from 'vitest';
import { emptyFold } from '../../../src/ledger/fold.ts';
import type { View } from '../../../src/ledger/view.ts';
import { bareApp } from '../../helpers/bare-app.ts';
import { alarmsOf } from '../../../src/monitoring/problems/alarms.ts';
import { unattendedProblems } from '../../../src/monitoring/problems/checks/work.ts';

const WHY = 'Refused by https://me:hunter2@a.example';
const FINE = { trouble: null, deploy: null };

function withApp(fields: object): object {
  return { apps: new Map([['app-1', bareApp(fields)]]) };
}

test.each([
  ['repository.failed', withApp({ repository: { ...FINE, trouble: WHY, statusTrouble: WHY } })],
  ['status.failed', withApp({ repository: { ...FINE, statusTrouble: WHY } })],
  [
    'commit.failed',
    withApp({ repository: { ...FINE, deploy: { status: 'failed', commit: 'a', reason: WHY } } }),
  ],
  [
    'setup.failed',
    withApp({
      destroyed: true,
      setup: { createdAt: 1, review: {}, settled: { status: 'failed', at: 1, reason: WHY } },
    }),
  ],
  [
    'upgrade.failed',
    { upgrade: { version: '1.0.0', reports: new Map([['ash', { stage: 'failed', note: WHY }]]) } },
  ],
])('sends one %s, with the cause and a command', (event, fields) => {
  const view: View = { ...emptyFold().view, ...fields };
  const problems = unattendedProblems(view, 1);
  expect(JSON.stringify(problems)).not.toContain('hunter2');
  expect(alarmsOf([], [], { problems, silent: new Set() }, view.channels)).toMatchObject([
    { notice: { event, text: expect.stringMatching(/^Refused by .*`kith /) } },
  ]);
});
