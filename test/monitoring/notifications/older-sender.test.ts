import { expect, test } from 'vitest';
import type { PeerStatus } from '../../../src/interfaces/local-peer.ts';
import { bad, good, type Alarm } from '../../../src/monitoring/notifications/alarm.ts';
import { sendersAmong } from '../../../src/monitoring/notifications/senders.ts';
import {
  NEW_NOTIFIER,
  settleSend,
  stepNotifier,
} from '../../../src/monitoring/notifications/step-notifier.ts';
import { clusterWithApp, sealed } from '../../ledger/builders.ts';

const alive = (peer: string, format: number) => ({ peer, verdict: 'alive', facts: { format } }) as PeerStatus;

test('beside an older sender, a newer peer sends only the newer events, once each', () => {
  const [peer] = clusterWithApp(1);
  const [old, self] = sendersAmong([alive('ash', 11), alive('birch', 11)]);
  if (peer === undefined || old === undefined || self === undefined) throw new Error('no peer');
  const statuses = [alive(old, 10), alive(self, 11)];
  const channel = '0123abcd-0000-4000-8000-000000000000';
  peer.run({ type: 'notify.add', channel, url: sealed('url'), past: [] });
  let state = NEW_NOTIFIER;
  let now = 0;
  const sent: string[] = [];
  const pass = (...alarms: Alarm[]): void => {
    for (const end = now + 120_000; now < end; now += 2_000) {
      const step = stepNotifier(state, { self, statuses, channels: peer.view.channels, alarms }, now);
      state = step.state;
      for (const send of step.effects.filter((each) => each.tag === 'send')) {
        sent.push(send.message.event);
        state = settleSend(state, send, null, now).state;
        peer.run({ type: 'notify.told', ...send.record });
        // The older sender's answer to a subject that it does not know.
        const told = {
          serial: send.record.told.serial + 1,
          isOpen: false,
          outages: 0,
          title: null,
          error: null,
        };
        if (send.record.told.isOpen) peer.run({ type: 'notify.told', ...send.record, told });
      }
    }
  };
  const failing = (subject: string, event: string) => bad(subject, 0, { event, title: event, text: '' });
  pass(failing('host/1', 'host.down'), failing('release/1', 'release.failed'));
  pass(good('release/1', 'release.ok', 'Live'));
  expect(sent).toEqual(['release.failed', 'release.ok']);
});
