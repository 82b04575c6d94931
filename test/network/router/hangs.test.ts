import { readFileSync } from 'node:fs';
import { pino } from 'pino';
import { expect, test } from 'vitest';
import { isRunning } from '../../../agent/lib/processes/is-running.ts';
import { HangWatch } from '../../../agent/network/router/agent-side/hang-watch.ts';
import { routerPids, vitalsOf } from '../../../agent/network/router/agent-side/router-pids.ts';
import {
  hangOf,
  HUNG_MS,
  LOOK_MS,
  stepProgress,
  type Hang,
  type Progress,
  type Vitals,
} from '../../../src/network/routing/hang.ts';
import { eventually } from '../../helpers/eventually.ts';
import { freePort } from '../../helpers/free-port.ts';
import { send } from './helpers/client.ts';
import { httpDyno } from './helpers/dynos.ts';
import { routeApp, startRouter, tableOf, target } from './helpers/test-router.ts';

test.for<[string, Hang | null, (look: number) => Partial<Vitals>]>([
  ['never wakes', 'stuck', () => ({})],
  ['computes without reading', 'looping', (n) => ({ isRunnable: true, cpuMs: n * 1_000, waits: n })],
  ['wakes only for its timer', null, (n) => ({ waits: Math.floor(n / 3), cpuMs: n * 10 })],
  ['is too busy to sleep', null, (n) => ({ isRunnable: true, cpuMs: n * LOOK_MS, reads: n })],
  ['gets no core', null, () => ({ isRunnable: true })],
  ['is swapped in page by page', null, (n) => ({ waits: n })],
  ['computed during a stall of the agent', null, (n) => ({ isRunnable: true, cpuMs: n === 0 ? 0 : 1e6 })],
  ['sleeps on a kernel without counters', null, () => ({ waits: null })],
  [
    'works on a kernel without counters',
    null,
    (n) => ({ isRunnable: true, cpuMs: n * LOOK_MS, reads: null }),
  ],
])('the hang of a process that %s is %s', ([, hang, change]) => {
  let progress: Progress | undefined;
  const verdicts = Array.from({ length: 5_000 }, (_, look) => {
    progress = stepProgress(progress, { isRunnable: false, cpuMs: 0, waits: 1, reads: 1, ...change(look) });
    return hangOf(progress);
  });
  expect(verdicts.find((each) => each !== null) ?? null).toBe(hang);
});

test('a stopped router is replaced, and the log says why', async () => {
  await using dyno = await httpDyno((_request, response) => response.end('here'));
  await using router = await startRouter({}, { port: await freePort(), proxyPort: await freePort() });
  await using _ = await startRouter();
  await router.handle.setTable(tableOf(routeApp([target({ port: dyno.port })])));
  expect(routerPids(router.dir)).toHaveLength(1);
  const found = routerPids(router.dir)[0]!;
  expect(vitalsOf({ ...found, start: '1' }), 'an earlier process with this pid').toBeNull();

  const lines: unknown[] = [];
  const watch = new HangWatch(router.dir, pino({}, { write: (line) => lines.push(JSON.parse(line)) }));
  watch.follow({ ...found, processes: 1 });
  process.kill(found.pid, 'SIGSTOP');
  await eventually(() => readFileSync(`/proc/${found.pid}/status`, 'utf8').includes('(stopped)'));
  for (let ms = 0; ms < HUNG_MS; ms += LOOK_MS) watch.look();
  expect(lines).toEqual([]);
  for (let more = 0; more < 2; more += 1) watch.look();
  expect(lines).toMatchObject([{ role: 'primary', why: 'it was stopped or blocked for 20 s' }]);
  await eventually(() => !isRunning(found.pid));
  await eventually(async () => (await send(router.handle.httpPort)).body === 'here', { withinMs: 60_000 });
});
