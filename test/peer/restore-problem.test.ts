import { expect, test } from 'vitest';
import { examineService } from '../../agent/peer/examination-calls.ts';
import { restoreProblem } from '../../agent/peer/restore-problem.ts';
import type { PeerId } from '../../src/ids.ts';
import { emptyFold } from '../../src/ledger/fold.ts';
import type { View } from '../../src/ledger/view.ts';
import { APP_ID, app } from '../api/resources/builders.ts';

const HOUR_MS = 3_600_000;
const attic = { self: 'attic' as PeerId, name: 'attic', restoredAt: 0 };

function withVolumeOn(peer: string): View {
  const blog = { ...app(), volumes: new Map([['data', { place: { peer } }]]) };
  return { ...emptyFold().view, apps: new Map([[APP_ID, blog]]) } as unknown as View;
}

test('mentions a restored host for one day', () => {
  const view = withVolumeOn('barn');
  expect(restoreProblem(attic, view, 23 * HOUR_MS)).toMatchObject({ id: 'peer_restored', severity: 'info' });
  expect(restoreProblem(attic, view, 24 * HOUR_MS)).toBeNull();
  expect(restoreProblem({ ...attic, restoredAt: null }, view, 0)).toBeNull();
});

test('warns if the restored host has volumes', () => {
  const found = restoreProblem(attic, withVolumeOn('attic'), 0);
  expect(found?.severity).toBe('warning');
  expect(found?.hint).toContain('kith backups -a blog');
});

test('another peer gets the remedy, and keeps a finding whose remedy it does not know', () => {
  const found = restoreProblem(attic, withVolumeOn('attic'), 0);
  const problems = [found, { ...found, remedy: { type: 'newer' } }];
  expect(examineService.reply.parse({ time: 0, problems }).problems).toMatchObject([
    { remedy: { type: 'choose', what: 'backup' } },
    { id: 'peer_restored', remedy: undefined },
  ]);
});
