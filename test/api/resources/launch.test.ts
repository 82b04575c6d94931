import { expect, test } from 'vitest';
import type { ProcessType } from '../../../src/ids.ts';
import type { DynoResource } from '../../../src/api/dynos/dyno.ts';
import { releaseUuid } from '../../../src/lib/names/uuids.ts';
import { lookAtLaunch } from '../../../src/api/deploys/launch.ts';
import { dynoOf, releaseOf } from '../../cli/resources.ts';
import { app, release, slugOf } from './builders.ts';
import { crashFailure, hopelessDynos } from '../../../src/outcomes/judge/hopeless-dynos.ts';
import { releaseResource } from '../../../src/api/deploys/release.ts';
import { awaitsStandby, OUTCOME_MS_MAX, verdictOn } from '../../../src/api/deploys/verdict.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { Release } from '../../../src/ledger/releases/release-types.ts';

const v2 = release(2, { slug: slugOf({ web: 'node old.js' }) });
const v3 = release(3, { launches: [], slug: slugOf({ web: 'node web.js', clock: 'node clock.js' }) });
const formation = (quantities: Readonly<Record<string, number>>) =>
  new Map(
    Object.entries(quantities).map(([type, quantity]) => [
      type as ProcessType,
      { type: type as ProcessType, quantity, size: 'Basic', updatedAt: 0 },
    ]),
  );
const blog = app([v2, v3], { formation: formation({ web: 2, clock: 0 }) });
const dyno = (overrides: Partial<DynoResource>, { id } = v3): DynoResource =>
  dynoOf({ release: { id: releaseUuid(id), version: 3 }, ...overrides });
const lookAt = (
  of: App,
  made: Release,
  dynos: readonly DynoResource[],
  unplaced: readonly string[],
  passedMs: number,
  delayedMs = 0,
) =>
  lookAtLaunch(
    of,
    made,
    verdictOn(
      releaseResource(of, made, () => ''),
      [],
    ),
    dynos,
    unplaced,
    passedMs,
    delayedMs,
  );
const look = (dynos: readonly DynoResource[], passedMs = 1_000, unplaced: readonly string[] = []) =>
  lookAt(blog, v3, dynos, unplaced, passedMs);

test('a launch completes once the release is live, and not when its dynos are first up', () => {
  expect(look([dyno({ state: 'starting' })])).toEqual({ isOver: false, lines: [] });
  expect(look([dyno({})]).isOver).toBe(false);
  expect(look([dyno({})], 80_000).lines[0]).toContain('v3 is not live yet');
  expect(lookAt(blog, { ...v3, launches: [{ isCanary: false, failure: null }] }, [], [], 0)).toEqual({
    isOver: true,
    lines: ['Waiting for web to start... up.', 'v3 is live.'],
  });
});

test('a push that can fail waits for the recorded outcome, but not for ever', () => {
  const guarded = { ...v3, fallback: v2.id };
  const dynos = [dyno({ state: 'starting' }), dyno({}, v2)];
  expect(lookAt(blog, guarded, dynos, [], 600_000).isOver).toBe(false);
  expect(lookAt(blog, guarded, [], ['No room'], 20_000).isOver).toBe(false);
  expect(lookAt(blog, guarded, dynos, [], OUTCOME_MS_MAX).isOver).toBe(true);
});

test('keeps waiting for a dyno that has crashed only a few times or is starting on another peer', () => {
  const crashed = dyno({ state: 'crashed', crashes: 4 });
  const release = releaseUuid(v3.id);
  expect(hopelessDynos([crashed], release)).toEqual([crashed]);
  expect(hopelessDynos([crashed], releaseUuid(v2.id))).toEqual([]);
  expect(hopelessDynos([dyno({ state: 'crashed', crashes: 3 })], release)).toEqual([]);
  expect(hopelessDynos([crashed, dyno({ state: 'starting', crashes: 0 })], release)).toEqual([]);
  expect(hopelessDynos([dyno({ state: 'up', crashes: 9 })], release)).toEqual([]);
  // After a changed setting, the old dyno of the same release keeps serving.
  const old = dyno({ state: 'up', created_at: '2026-01-01T00:00:00Z' });
  const replacement = { ...crashed, created_at: '2026-01-02T00:00:00Z' };
  expect(hopelessDynos([old, replacement], release)).toEqual([replacement]);
});

test.for([
  ['a tag on a running dyno', { overdue: true, check_problem: 'is still sick' }, true],
  ['a tag on an ended dyno', { ended_overdue: true, crashes: 1, last_end: 'was still sick' }, true],
  ['a check that may still pass', { check_problem: 'is still sick' }, false],
] as const)('tells whether a health check has failed for good, given %s', ([, fields, hasFailed]) => {
  const sick = dyno({ state: 'starting', ...fields });
  const causes = hopelessDynos([sick], releaseUuid(v3.id)).map((each) => crashFailure(each).cause);
  expect(causes).toEqual(hasFailed ? ['health_check'] : []);
});

test('a push does not count the time that its dyno waits for a busy host', () => {
  const dynos = [dyno({ state: 'starting', waiting_for: 'turn' })];
  expect(lookAt(blog, v3, dynos, [], 200_000, 150_000)).toEqual({
    isOver: false,
    lines: ['web.1 is waiting for its turn to start...'],
  });
  expect(lookAt(blog, v3, dynos, [], 230_000, 150_000).isOver).toBe(true);
});

test('explains a slow start, and gives up after the web boot timeout', () => {
  expect(look([dyno({ state: 'starting' })], 20_000)).toEqual({
    isOver: false,
    lines: ['Waiting up to 60 seconds for web to listen on $PORT...'],
  });
  expect(look([dyno({ state: 'starting' })], 80_000).lines[0]).toBe(
    ' !     web.1 has not started after 75 seconds',
  );
  const late = dyno({ state: 'starting', crashes: 1, last_end: 'did not start within 60 seconds' });
  expect(look([late], 80_000).lines[0]).toBe(' !     web.1 crashed: it did not start within 60 seconds');
});

test('reports after a delay that no peer has room for a dyno', () => {
  const reasons = ['web.1 does not run. No host can run it: 1 has no room for 512 MiB'];
  expect(look([], 1_000, reasons)).toEqual({ isOver: false, lines: [] });
  expect(look([], 11_000, reasons).lines[0]).toBe(` !     ${reasons[0]}`);
});

test('reports immediately that an app has nothing to run', () => {
  const none = release(4, { slug: slugOf({}) });
  expect(lookAt(app([none]), none, [], [], 0).lines[0]).toContain('no process type is declared');
  const idle = app([v3], { formation: formation({ web: 0 }) });
  expect(lookAt(idle, v3, [], [], 0).lines[0]).toContain('kith ps:scale web=1');
});

const shown = (version: number, state: 'live' | 'pending' | 'superseded', slug: string) => ({
  ...releaseOf(version),
  slug: { id: slug },
  current: state !== 'superseded',
  outcome: { state, cause: null, reason: null },
});

test('a wait follows a config change, but not other code', () => {
  const [awaited, own] = [shown(3, 'pending', 'a'), shown(3, 'superseded', 'a')];
  expect(verdictOn(awaited, [shown(4, 'live', 'a'), own])).toMatchObject({
    tag: 'done',
    release: { version: 4 },
  });
  expect(verdictOn(awaited, [shown(4, 'live', 'b'), own])).toMatchObject({
    tag: 'replaced',
    by: { version: 4 },
  });
  expect(verdictOn(awaited, [shown(40, 'live', 'b')]).tag).toBe('replaced');
  expect(verdictOn(awaited, [shown(2, 'live', 'a')]).tag).toBe('pending');
});

test('the wait for an old dyno is short', () => {
  expect(awaitsStandby(shown(4, 'live', 'a'), [dyno({})], 0)).toBe(true);
  expect(awaitsStandby(shown(4, 'live', 'a'), [dyno({})], 60_000)).toBe(false);
  expect(awaitsStandby(shown(3, 'live', 'a'), [dyno({})], 0)).toBe(false);
});

test('names the port on which an image has not answered', () => {
  const image = { ...v3, slug: { ...slugOf({ web: '[]' }), format: 'image' as const } };
  const dynos = [{ ...dyno({ state: 'starting' }), port: 80 }, dyno({}, v2)];
  const { isOver, lines } = lookAt(blog, image, dynos, [], 80_000);
  expect(isOver).toBe(true);
  expect(lines.join()).toMatch(/on port 80 .*ps:set web port=.*not live yet/);
});
