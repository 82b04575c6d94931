import { expect, test } from 'vitest';
import type { PeerId } from '../../../src/ids.ts';
import type { WantedSlot } from '../../../src/dynos/placement/types.ts';
import { dynoFact, peerAt, planFor, summary, wantedSlot, wantedSlots } from './builders.ts';

const vpn = wantedSlot('vpn/web.1', { generation: 'g1.lends', network: { tag: 'lender', sidecars: [] } });
const sidecar = wantedSlot('torrents/worker.1', {
  network: { tag: 'sidecar' },
  container: {
    isPulled: true,
    mayBeRoot: false,
    privileges: [{ kind: 'network_of', app: 'vpn', type: 'web' }],
  },
});

function actions(wanted: readonly WantedSlot[], ...dynos: ReturnType<typeof dynoFact>[]): readonly string[] {
  return summary(planFor('a', wanted, [peerAt('a', { dynos })])).filter((text) => !text.startsWith('warm'));
}

test('a host runs one dyno of a type in its network, and stops it before the next', () => {
  const slots = wantedSlots('home', 'web', 2, { network: { tag: 'host' } });
  expect(actions(slots)).toEqual(['start web.1']);
  const old = dynoFact(slots[0]!, { generation: 'g0' });
  expect(actions(slots, old)).toEqual([`stop ${old.dyno} replaced`]);
});

test('a sidecar runs only while its lender is up on the same host', () => {
  const running = dynoFact(sidecar);
  expect(actions([vpn, sidecar], dynoFact(vpn, { phase: 'starting' }))).toEqual([]);
  expect(actions([vpn, sidecar], dynoFact(vpn))).toEqual(['start worker.1']);
  expect(actions([vpn, sidecar], dynoFact(vpn), running)).toEqual([]);
  expect(actions([sidecar], running)).toEqual([`stop ${running.dyno} unwanted`]);
});

test('a lender avoids a host that its sidecar cannot use', () => {
  const pin = { peer: 'b' as PeerId, name: 'b', devices: [], isRemoved: false };
  const sidecars = [wantedSlot('torrents/worker.1', { pin })];
  expect(actions([{ ...vpn, network: { tag: 'lender', sidecars } }])).toEqual([]);
});

test.each([
  ['docker', 3000, false],
  ['process', 3000, true],
  ['process', 80, false],
])('with the runtime %s, a dyno with port=%s runs alone: %s', (runtime, port, isAlone) => {
  const slots = wantedSlots('shop', 'web', 2, { port });
  const plan = (wanted: readonly WantedSlot[], ...dynos: ReturnType<typeof dynoFact>[]) =>
    planFor('a', wanted, [peerAt('a', { runtime, dynos })]);
  const tags = (...args: Parameters<typeof plan>) =>
    summary(plan(...args)).flatMap((text) => /^(start|stop)\b/.exec(text)?.[1] ?? []);
  const old = dynoFact(slots[0]!, { generation: 'g0' });
  expect(tags(slots)).toEqual(isAlone ? ['start'] : ['start', 'start']);
  expect(tags(slots.slice(0, 1), old)).toEqual([isAlone ? 'stop' : 'start']);
  expect(tags(slots.slice(0, 1), { ...old, phase: 'stopping' })).toEqual(isAlone ? [] : ['start']);
});
