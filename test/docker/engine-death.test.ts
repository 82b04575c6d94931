// @module-tag docker
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { DynoId } from '../../src/ids.ts';
import type { DynoSpec, Runtime } from '../../src/interfaces/runtime.ts';
import type { SlugFiles } from '../../src/interfaces/slug-files.ts';
import { eventually } from '../helpers/eventually.ts';
import type { Recorder } from '../dynos/runtimes/recorder.ts';
import { makeSlug } from '../dynos/runtimes/slug.ts';
import { EngineStage } from './engine-stage.ts';
import type { OwnEngine } from './own-engine.ts';
import { dynoSpec } from '../dynos/runtimes/dyno-spec.ts';

/** Delays before killing the Engine during a start or removal. */
const MOMENTS_MS = [0, 40, 120, 300, 600];

let stage: EngineStage;
let dir: string;
let engine: OwnEngine;
let runtime: Runtime;
let events: Recorder;
let slug: SlugFiles;

beforeAll(async () => {
  stage = await EngineStage.open();
  ({ dir, engine, runtime, events } = stage);
  slug = await makeSlug(dir, { file: 'x' });
});
afterAll(() => stage[Symbol.asyncDispose]());

function spec(command: string): DynoSpec {
  return dynoSpec(slug, command);
}

async function start(command: string): Promise<DynoId> {
  const wanted = spec(command);
  await runtime.start(wanted);
  return wanted.dyno;
}

async function containers(...filters: readonly string[]): Promise<string[]> {
  const args = filters.flatMap((filter) => ['--filter', filter]);
  const found = await engine.docker('ps', '-aq', ...args);
  return found.split('\n').filter((id) => id !== '');
}

/** Whether only spare network holders remain, two at most. */
async function isClean(): Promise<boolean> {
  const [dynos, images, all] = await Promise.all([
    containers('label=kith.role=dyno'),
    containers('label=kith.role=image'),
    containers(),
  ]);
  return dynos.length === 0 && images.length === 0 && all.length <= 2;
}

test('reports an Engine outage, the recovery, and the dynos that died', async () => {
  const dyno = await start('echo up; sleep 1000; true');
  await events.line(dyno, 'up');
  await engine.kill();
  await eventually(() => events.availability.at(-1)?.on === false, { withinMs: 60_000 });
  expect(events.availability.at(-1)?.reason).toContain('Docker Engine');
  expect(events.tags(dyno)).not.toContain('exited');
  await expect(start('true')).rejects.toMatchObject({ code: 'unavailable' });
  await engine.startDaemon();
  await eventually(() => events.availability.at(-1)?.on === true, { withinMs: 60_000 });
  // This Engine stops its containers when it restarts.
  expect([137, 143]).toContain((await events.exited(dyno, 60_000)).status);
  await runtime.remove(dyno);
  const next = await start('echo again; exit 3');
  expect((await events.exited(next)).status).toBe(3);
  await runtime.remove(next);
}, 300_000);

test('killing the Engine during a start leaves nothing behind, and the next start works', async () => {
  for (const moment of MOMENTS_MS) {
    const wanted = spec('sleep 1000; true');
    const starting = runtime.start(wanted).then(
      () => true,
      () => false,
    );
    await sleep(moment);
    await engine.kill();
    const isStarted = await starting;
    await engine.startDaemon();
    if (isStarted) {
      await events.exited(wanted.dyno, 60_000);
      await runtime.remove(wanted.dyno);
    }
    await eventually(isClean, { withinMs: 60_000, everyMs: 200 });
  }
  const next = await eventually(() => start('exit 4'), { withinMs: 60_000 });
  expect((await events.exited(next)).status).toBe(4);
  await runtime.remove(next);
}, 600_000);

test('finishes removing a dyno after the Engine is killed and restarts', async () => {
  for (const moment of MOMENTS_MS.slice(0, 3)) {
    const dyno = await eventually(() => start('echo up; sleep 1000; true'), { withinMs: 60_000 });
    await events.line(dyno, 'up');
    const stopping = Promise.allSettled([runtime.signal(dyno, 'SIGKILL'), runtime.remove(dyno)]);
    await sleep(moment);
    await engine.kill();
    await stopping;
    await engine.startDaemon();
    await eventually(isClean, { withinMs: 60_000, everyMs: 200 });
  }
}, 600_000);

test('rebuilds a slug image if the Engine is killed while building it', async () => {
  const big = await makeSlug(dir, { big: 'x'.repeat(50_000_000), small: 'y' });
  const preparing = runtime.prepare(big).catch(() => {});
  await sleep(150);
  await engine.kill();
  await preparing;
  await engine.startDaemon();
  await eventually(isClean, { withinMs: 60_000, everyMs: 200 });
  const wanted = { ...spec('wc -c <big; cat small'), slug: big };
  await eventually(() => runtime.start(wanted).then(() => true), { withinMs: 60_000 });
  await events.exited(wanted.dyno);
  await runtime.remove(wanted.dyno);
}, 300_000);
