import { expect, test } from 'vitest';
import { stepProgress } from '../../../src/data/databases/redis/follower-progress.ts';
import {
  isOldPrimaryFenced,
  parseReplicationInfo,
} from '../../../src/data/databases/redis/replication-info.ts';

test('a takeover counts the time since the link ended, or since the server started', () => {
  const isFenced = (down: number, uptime: number): boolean =>
    isOldPrimaryFenced(
      parseReplicationInfo(
        `uptime_in_seconds:${uptime}\r\nrole:slave\r\nmaster_port:0\r\nmaster_link_down_since_seconds:${down}\r\n`,
      ),
    );
  expect([isFenced(4, 100), isFenced(5, 100)]).toEqual([false, true]);
  expect([isFenced(-1, 4), isFenced(-1, 5)]).toEqual([false, true]);
});

test('a slow follower falls behind without counting as stalled', () => {
  const first = stepProgress(null, 100, 10, 0);
  expect(stepProgress(first, 200, 10, 3_000)).toMatchObject({ behindMs: 3_000, stalledMs: 3_000 });
  expect(stepProgress(first, 200, 50, 3_000)).toMatchObject({ behindMs: 3_000, stalledMs: 0 });
  expect(stepProgress(first, 200, 100, 3_000)).toMatchObject({ behindMs: 0, stalledMs: 0 });
});
