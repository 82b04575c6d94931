import type { Now } from '../../src/step.ts';
import { watchLoad } from '../hosts/mesh/overload.ts';
import { leaseClock } from './lease-clock.ts';

/** A suspended host shows as a jump of the wall clock against the monotonic one. */
const JUMP_MS = 50;
const READ_EVERY_MS = 1_000;

/** Reading the uptime opens a file, which is too slow for every event. */
let reading: Required<Now> = { mono: -Infinity, wall: 0, uptime: 0, isOverloaded: false };
let wasOverloaded = watchLoad();

/** The single source of time for the state machine. */
export function now(): Now {
  const [mono, wall] = [performance.now(), Date.now()];
  const passedMs = mono - reading.mono;
  if (passedMs < READ_EVERY_MS && Math.abs(wall - reading.wall - passedMs) < JUMP_MS) {
    return { mono, wall, uptime: reading.uptime + passedMs, isOverloaded: reading.isOverloaded };
  }
  // A stall during the reading makes it look like a jump, so it is not used again.
  reading = { wall, uptime: leaseClock().uptimeMs(), mono: performance.now(), isOverloaded: wasOverloaded() };
  wasOverloaded = watchLoad();
  return reading;
}
