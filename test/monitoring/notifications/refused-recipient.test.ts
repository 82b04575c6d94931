import { expect, test } from 'vitest';
import { lastMessage } from '../../../src/api/monitoring/channel.ts';
import type { PeerStatus } from '../../../src/interfaces/local-peer.ts';
import { bad, good, type Alarm } from '../../../src/monitoring/notifications/alarm.ts';
import {
  NEW_NOTIFIER,
  settleSend,
  stepNotifier,
} from '../../../src/monitoring/notifications/step-notifier.ts';
import { channelProblems } from '../../../src/monitoring/problems/checks/work.ts';
import { clusterWithApp, sealed } from '../../ledger/builders.ts';

test('a mail that one recipient refused is a problem, goes out once, and is followed by the recovery', () => {
  const peer = clusterWithApp(1)[0]!;
  const status = { peer: 'ash', verdict: 'alive', facts: { format: 24 } } as PeerStatus;
  const [channel, refused] = ['0123abcd-0000-4000-8000-000000000000', 'boo@example.com (550 No such user)'];
  peer.run({ type: 'notify.add', channel, url: sealed('url'), past: [] });
  let [state, now] = [NEW_NOTIFIER, 0];
  const sent: string[] = [];
  const pass = (...alarms: Alarm[]): void => {
    for (const end = now + 120_000; now < end; now += 2_000) {
      const sight = { self: status.peer, statuses: [status], channels: peer.view.channels, alarms };
      const step = stepNotifier(state, sight, now);
      state = step.state;
      for (const effect of step.effects) {
        if (effect.tag === 'record') peer.run({ type: 'notify.told', ...effect.record });
        else {
          sent.push(effect.message.event);
          state = settleSend(state, effect, { refused }, now).state;
        }
      }
    }
  };
  pass(bad('release/1', 0, { event: 'release.failed', title: 'Failed', text: '' }));
  expect(lastMessage(peer.view.channels.get(channel)!)?.error).toBe(refused);
  expect(channelProblems(peer.view, true)).toMatchObject([{ why: refused }]);
  expect(JSON.stringify(channelProblems(peer.view, false))).toMatch(/^(?!.*boo@).*to every recipient/);
  pass(good('release/1', 'release.ok', 'Live'));
  expect(sent).toEqual(['release.failed', 'release.ok']);
});
