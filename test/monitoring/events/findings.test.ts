import { expect, test } from 'vitest';
import { shownFindings } from '../../../dashboard/lib/shown-findings.ts';
import type { ProblemResource } from '../../../src/monitoring/problems/problem-types.ts';

function finding(id: string, more: Partial<ProblemResource>): ProblemResource {
  return { id, severity: 'error', message: id, hint: '', ...more };
}

const host = finding('peer_not_alive', { remedy: { type: 'retire_host', peer: 'birch' } });
const blog = finding('dyno_crashed', { app: 'blog' });
const shop = finding('dyno_crashed', { app: 'shop' });
const database = finding('database_down', {
  app: 'pg',
  severity: 'warning',
  remedy: { type: 'promote_follower', provider: 'pg' },
});
const all = [shop, blog, database, host];

test('the lost host comes first, and other findings do not fold away the way to a copy', () => {
  expect(shownFindings(all, { tag: 'home' })).toEqual([host, shop, blog, database]);
});

test("an app's page shows its own findings, and those of a database that it needs", () => {
  const focus = { tag: 'apps', names: ['blog'], isDatabaseDown: false } as const;
  expect(shownFindings(all, focus)).toEqual([host, blog]);
  expect(shownFindings(all, { ...focus, isDatabaseDown: true })).toEqual([host, blog, database]);
});
