import { setImmediate } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { sendMessage } from '../../agent/peer/send-message.ts';
import { peerStatusesIn } from '../../src/peer/peer-statuses.ts';
import { benches, only, type Bench } from './builders.ts';
import { vitalProblems } from '../../src/monitoring/problems/diagnose.ts';
import { sightOf } from '../monitoring/problems/sights.ts';

async function failTwice(bytes: number, isConnected: boolean): Promise<Bench> {
  const [a, b] = benches(2) as [Bench, Bench];
  const mesh = { send: () => false, isConnected: () => isConnected };
  sendMessage({ dispatch: (event) => void a.step(event) }, mesh, [b.id, b.id], {
    t: 'ops',
    ops: [new Uint8Array(bytes)],
  });
  await setImmediate();
  a.run(100);
  return a;
}

function problemsOf({ state }: Bench): readonly string[] {
  return vitalProblems(sightOf(state.fold.view, peerStatusesIn(state)))
    .filter(({ id }) => id !== 'peer_not_alive')
    .map(({ message }) => message);
}

test.each([
  [2 ** 20, 'it has 1025 KiB'],
  [10, 'too much is waiting'],
])('an unsent message of %i bytes is logged once and shown by doctor for a while', async (bytes, cause) => {
  const peer = await failTwice(bytes, true);
  expect(only(peer.effects, 'alarm')).toHaveLength(1);
  expect(problemsOf(peer)).toEqual([expect.stringContaining(cause)]);
  peer.run(610_000);
  expect(problemsOf(peer)).toEqual([]);
});

test('a message to a peer without a link raises no alarm', async () => {
  expect(problemsOf(await failTwice(10, false))).toEqual([]);
});
