// @module-tag bubblewrap
// @module-tag python
/*
 * Limits what the busiest of three agents does while its programs are idle. A busy machine only delays timers, so it
 * lowers their rate. It may also cause extra work, such as suspicions, so the test waits for one period within the limits.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import type { VolumeResource } from '../../../src/api/data/volume.ts';
import { eventually } from '../../helpers/eventually.ts';
import { deploy, formationMet, writeApp } from '../apps.ts';
import { START_MS } from '../cluster.ts';
import { useJourney } from './journey.ts';

type Amounts = readonly (readonly [cause: string, amount: number])[];
type Period = { period: number; ms: number; wakeUps: string[]; sends: Amounts };

/** For a minute. */
const LIMITS = [
  { programs: 2, wakeUps: 550, sends: 250, bytes: 25_000 },
  { programs: 20, wakeUps: 800, sends: 375, bytes: 37_500 },
] as const;
const PATIENT = { withinMs: START_MS, everyMs: 500 };

const counts = mkdtempSync(join(tmpdir(), 'kith-counts-'));
afterAll(() => rmSync(counts, { recursive: true, force: true, maxRetries: 5 }));
const cluster = useJourney(3, {
  NODE_OPTIONS: `--require "${join(import.meta.dirname, 'lived-in', 'count-timers.cjs')}"`,
  TIMER_COUNTS: counts,
});
const ash = cluster.peer('ash');
const deployed = new Set<string>();

const send = (method: string, path: string, body: object): Promise<unknown> =>
  ash.call(path, { method, body: JSON.stringify(body) });

async function addProgram(app: string): Promise<void> {
  deployed.add(app);
  await send('POST', '/apps', { name: app });
  await send('POST', `/kith/apps/${app}/volumes`, { name: 'data', peer: ash.name });
  const mount = { type: 'web', path: '/app/data' };
  // A volume that is still being created refuses a mount.
  await eventually(() => send('PATCH', `/kith/apps/${app}/volumes/data`, { mount }), PATIENT);
  await deploy(ash, app, writeApp(join(cluster.dir, app)));
}

async function untilProtected(app: string): Promise<void> {
  await eventually(async () => {
    const [volume] = await ash.call<VolumeResource[]>(`/kith/apps/${app}/volumes`);
    expect(volume?.live_copy).toMatchObject({ state: 'current', why_no_failover: null, fails_over: true });
    return true;
  }, PATIENT);
  await formationMet(ash, app, 1);
}

function lastPeriod(): Period {
  return JSON.parse(readFileSync(join(counts, `${ash.agent.child.pid}`), 'utf8')) as Period;
}

function expectAtMost(limit: number, what: string, amounts: Amounts, ms: number): void {
  const rate = (some: Amounts): number => Math.round(some.reduce((sum, [, n]) => sum + n, 0) * (60_000 / ms));
  const causes = [...Map.groupBy(amounts, ([cause]) => cause)]
    .toSorted(([, a], [, b]) => rate(b) - rate(a))
    .map(([cause, some]) => `${rate(some)}\t${cause}\n`);
  expect(rate(amounts), `${what} a minute:\n${causes.join('')}`).toBeLessThanOrEqual(limit);
}

test.for(LIMITS)('an agent rests with $programs programs', { timeout: 4 * START_MS }, async (limits) => {
  const apps = Array.from({ length: limits.programs }, (_, at) => `app${at + 1}`);
  // On a busy host, eighteen builds at once would outlast the time that one command gets.
  const left = apps.filter((app) => !deployed.has(app));
  while (left.length > 0) await Promise.all(left.splice(0, 6).map(addProgram));
  for (const app of apps) await untilProtected(app);
  const partial = (await eventually(lastPeriod, PATIENT)).period + 1;
  await eventually(() => {
    const { period, ms, wakeUps, sends } = lastPeriod();
    expect(period).toBeGreaterThan(partial);
    expect(sends.map(([cause]) => cause)).toContain('swim');
    expectAtMost(
      limits.wakeUps,
      'Wake-ups',
      wakeUps.map((cause) => [cause, 1]),
      ms,
    );
    expectAtMost(
      limits.sends,
      'Messages',
      sends.map(([cause]) => [cause, 1]),
      ms,
    );
    expectAtMost(limits.bytes, 'Bytes sent', sends, ms);
    return true;
  }, PATIENT);
});
