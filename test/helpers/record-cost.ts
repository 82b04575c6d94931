/* Runs before each test file, and appends its cost to the file that KITH_TEST_COSTS names. */
import { appendFileSync } from 'node:fs';
import { afterAll, afterEach, expect } from 'vitest';
import { processTrees } from '../../scripts/lib/process-trees.ts';

const LOOK_EVERY_MS = 1_000;

const costs = process.env['KITH_TEST_COSTS'];
if (costs !== undefined) recordCost(costs);

function recordCost(path: string): void {
  const began = uptimeMs();
  let last = { at: began, cpuMs: cpuMsOfWorker() };
  let cpuMs = 0;
  // A killed host takes the figures of its routers and dynos with it, so look in between, and count only increases.
  const look = (): void => {
    const next = { at: uptimeMs(), cpuMs: cpuMsOfWorker() };
    cpuMs += Math.max(0, next.cpuMs - last.cpuMs);
    last = next;
  };
  afterEach(() => {
    if (uptimeMs() - last.at > LOOK_EVERY_MS) look();
  });
  afterAll(() => {
    look();
    const cost = { file: expect.getState().testPath, cpuMs, clockMs: Math.round(uptimeMs() - began) };
    appendFileSync(path, `${JSON.stringify(cost)}\n`);
  });
}

/** Fake timers leave this clock alone. */
function uptimeMs(): number {
  return process.uptime() * 1_000;
}

function cpuMsOfWorker(): number {
  return processTrees((pid) => pid === process.pid).reduce((sum, { cpuMs }) => sum + cpuMs, 0);
}
