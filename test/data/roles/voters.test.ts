import { pino } from 'pino';
import { expect, test } from 'vitest';
import { Voters, type VotersParts } from '../../../agent/data/lib/roles/voters.ts';
import { Tasks } from '../../../agent/lib/waiting/tasks.ts';
import type { Command } from '../../../src/ledger/command.ts';

test('logs a refused command once, and again only after a success', async () => {
  const lines: string[] = [];
  const log = pino({ level: 'warn' }, { write: (line: string) => lines.push(line) });
  const tasks = new Tasks(log);
  let isFull = true;
  const localPeer = { command: () => (isFull ? Promise.reject(new Error('Disk full')) : Promise.resolve()) };
  const closing = new AbortController().signal;
  const voters = new Voters({ localPeer, tasks, log, closing } as unknown as VotersParts);
  const counts = [];
  for (isFull of [true, true, false, true]) {
    voters.write({ type: 'volume.roles' } as Command);
    await tasks.settled();
    counts.push(lines.length);
  }
  expect(counts).toEqual([1, 1, 1, 2]);
});
