import { expect, test } from 'vitest';
import type { PeerStatus } from '../../../src/interfaces/local-peer.ts';
import { bad, good, type Alarm } from '../../../src/monitoring/notifications/alarm.ts';
import {
  NEW_NOTIFIER,
  settleSend,
  stepNotifier,
} from '../../../src/monitoring/notifications/step-notifier.ts';
import { DOWN_MS, EXPECTED_MS, URGENT_MS } from '../../../src/monitoring/problems/alarm-rules.ts';
import { A } from '../../data/volumes/volume-stage.ts';
import { FORMAT } from '../../../src/ledger/format.ts';
import { peerFacts } from '../../dynos/placement/builders.ts';

const notice = (event: string) => ({ event, title: event, text: '' });
const HOSTS = ['host/1', 'host/2'].map((id) => ({
  ...bad(id, URGENT_MS, notice('host.down')),
  group: 'host',
}));
const APP_DOWN = { ...bad('app/1', DOWN_MS, notice('app.down')), coveredBy: 'host/1' };
const APP_UP = good('app/1', 'app.up', 'Up');

/** Returns a function that lets time pass, and gives the events that each channel got meanwhile. */
function notifier() {
  const channels = new Map(
    ['phone'].map((id) => [id, { id, url: Uint8Array.of(1), past: [], told: new Map() }]),
  );
  const statuses: PeerStatus[] = [{ peer: A, verdict: 'alive', facts: peerFacts(A, { format: FORMAT }) }];
  const sight = { self: A, statuses, channels };
  let [state, now] = [NEW_NOTIFIER, 0];
  return (seconds: number, ...alarms: Alarm[]) => {
    const events: Record<string, string[]> = {};
    for (const end = now + seconds * 1_000; now < end; now += 2_000) {
      const step = stepNotifier(state, { ...sight, alarms }, now);
      state = step.state;
      for (const send of step.effects.filter((each) => each.tag === 'send')) {
        (events[send.record.channel] ??= []).push(send.message.event);
        state = settleSend(state, send, null, now).state;
      }
    }
    return events;
  };
}

test('a channel gets one message for silent hosts and all their effects', () => {
  const pass = notifier();
  const failover: Alarm = {
    subject: 'promotion/1',
    state: 'once',
    notice: notice('database.failover'),
    coveredBy: 'host/1',
  };
  expect(pass(50, ...HOSTS, APP_DOWN, failover)).toEqual({
    phone: ['host.down'],
  });
  expect(pass(1_200, ...HOSTS, APP_DOWN)).toEqual({});
  expect(pass(50, ...HOSTS, APP_UP)).toEqual({});
});

test.each([
  ["begins after the host's message", APP_UP],
  ['was to end with a takeover that is called off', bad('app/1', EXPECTED_MS, notice('app.down'))],
])('reports an outage that %s', (_, before) => {
  const pass = notifier();
  pass(60, ...HOSTS, before);
  expect(pass(600, ...HOSTS, APP_DOWN)['phone']).toBeUndefined();
  expect(pass(400, ...HOSTS, APP_DOWN)['phone']).toEqual(['app.down']);
});
