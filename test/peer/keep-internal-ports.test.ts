import { Writable } from 'node:stream';
import { pino } from 'pino';
import { expect, onTestFinished, test, vi } from 'vitest';
import { keepInternalPorts } from '../../agent/peer/keep-internal-ports.ts';
import type { PortReport } from '../../src/interfaces/router.ts';
import { testChores } from '../helpers/chores.ts';

/** A keeper with a fake runtime. `allowed` records the runtime's calls, and `refuse` makes them fail. */
function played() {
  const said: string[] = [];
  const allowed: (readonly number[])[] = [];
  const state = { refuse: false, onCall: () => {} };
  const log = pino(
    {},
    new Writable({ write: (chunk, _encoding, done) => (said.push(String(chunk)), done()) }),
  );
  const chores = testChores({ log });
  const runtime = {
    internalHost: '127.64.1.1',
    async allowPorts(numbers: readonly number[]) {
      allowed.push(numbers);
      state.onCall();
      if (state.refuse) throw new Error('the Engine is away');
    },
  };
  let report = (_report: PortReport): void => {};
  keepInternalPorts({ runtime, router: { onPorts: (handler) => (report = handler) }, chores, log });
  return { said, allowed, state, chores, report: (latest: PortReport) => report(latest) };
}

const listening = (...numbers: number[]): PortReport => ({ listening: numbers, failed: [] });

test('allows the ports that the router listens on, applying the latest report last', async () => {
  const { allowed, chores, report } = played();
  report(listening(61_001));
  report(listening(61_001, 61_002));
  report(listening(61_002));
  await chores.settled();
  expect(allowed.at(-1)).toEqual([61_002]);
});

test('retries after a failure and logs it once', async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const { allowed, said, state, report } = played();
  state.refuse = true;
  state.onCall = () => (state.refuse = allowed.length < 4);
  report(listening(61_001));
  await vi.advanceTimersByTimeAsync(60_000);
  expect(allowed).toHaveLength(4);
  expect(said.filter((line) => line.includes('work failed'))).toHaveLength(1);
});

test('logs a failure to listen once, and again if the reason changes', async () => {
  const { said, chores, report } = played();
  const failed = (reason: string): PortReport => ({ listening: [], failed: [{ number: 61_001, reason }] });
  report(failed('taken'));
  report(failed('taken'));
  report(failed('no such address'));
  await chores.settled();
  expect(said.filter((line) => line.includes('cannot listen on internal port'))).toHaveLength(2);
});

test('logs when a failed port recovers, but not when it is closed', async () => {
  const { said, chores, report } = played();
  const reason = 'taken';
  report({ listening: [], failed: [61_001, 61_002].map((number) => ({ number, reason })) });
  report(listening(61_001));
  report(listening(61_001));
  await chores.settled();
  const well = said.filter((line) => line.includes('listening on internal port'));
  expect(well.map((line) => (JSON.parse(line) as { number: number }).number)).toEqual([61_001]);
});
