import { expect, onTestFinished, test, vi } from 'vitest';
import { VisitorWatch } from '../../../agent/deploys/release-phase/visitor-watch.ts';
import type { AppId, PeerId } from '../../../src/ids.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { Samples } from '../../../src/monitoring/metrics/history.ts';
import { testChores } from '../../helpers/chores.ts';

test('twenty idle apps share one request, and a visit or a change wakes only its app', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const all = Array.from({ length: 20 }, (_, n) => ({ id: `app-${n}` }) as App);
  const apps = new Map(all.map((app) => [app.id, app]));
  const rows: Record<string, readonly number[]> = {};
  const history = vi.fn(async () => new Map([['pi' as PeerId, [{ apps: rows }] as unknown as Samples]]));
  const watch = new VisitorWatch({ metrics: { history }, view: () => ({ apps }), chores: testChores() });
  const woken: AppId[] = [];
  for (const app of all) void watch.untilNews(app, AbortSignal.any([])).then(() => woken.push(app.id));
  await vi.advanceTimersByTimeAsync(65_000);
  expect([history.mock.calls.length, woken]).toEqual([3, []]);
  rows['app-3'] = Array.from({ length: 40 }, () => 1);
  apps.delete('app-7' as AppId);
  await vi.advanceTimersByTimeAsync(20_000);
  expect(woken).toEqual(['app-3', 'app-7']);
  await vi.advanceTimersByTimeAsync(10 * 60_000);
  history.mockClear();
  await vi.advanceTimersByTimeAsync(65_000);
  expect([history.mock.calls.length, woken.length]).toEqual([0, 20]);
});
