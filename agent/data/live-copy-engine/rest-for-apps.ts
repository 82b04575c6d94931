import { availableParallelism } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { cpuRestMs } from '../../../src/lib/limits/give-way.ts';

const LOOK_MS = 50;
const CORES = availableParallelism();

let last = { at: 0, cpuMs: 0 };
let resting: Promise<void> = Promise.resolve();

/** Copies run inside the agent, which outweighs apps. Awaited before each piece, this keeps them to their share. */
export function restForApps(): Promise<void> {
  const at = performance.now();
  if (at - last.at < LOOK_MS) return resting;
  const { user, system } = process.cpuUsage();
  const cpuMs = (user + system) / 1_000;
  const restMs = cpuRestMs(cpuMs - last.cpuMs, at - last.at, CORES);
  last = { at: at + restMs, cpuMs };
  if (restMs > 0) resting = sleep(restMs);
  return resting;
}
