import { describe, expect, test, vi } from 'vitest';
import type { PeerMessage } from '../../src/peer/messages.ts';
import { FailoverStage } from './failover-stage.ts';
import { OwnerStage } from './owner-stage.ts';
import type { SimOldHosts } from './sim-old-hosts.ts';
import { planMeeting, residentsOf } from '../../src/peer/leases/stop-orders.ts';

/** The writer is p0, and its app ignores SIGTERM. */
function outage(
  hosts: number,
  fault: 'dead' | 'stalled' | 'cut off',
  without: SimOldHosts['without'] = null,
) {
  const stage = new OwnerStage(hosts);
  const { writer, holder } = stage.cast();
  stage.oldHosts.without = without;
  writer.runtime.ignoresSigterm = true;
  if (fault === 'dead') writer.crash('agent-down');
  else if (fault === 'stalled') writer.stall(600_000, 'serving');
  else stage.split([writer]);
  stage.run(45_000);
  const writersAfter = (ms: number): string[] => {
    stage.run(ms);
    return stage.writers.map(({ name }) => name);
  };
  return { stage, writer, holder, writersAfter };
}

describe.each([2, 3])('with %i hosts', (hosts) => {
  test.each([
    ['peers:recover p0', 'dead'],
    ['peers:replace p0', 'stalled'],
  ] as const)('`%s` stops the app of a %s agent, and its last writes are kept', (line, fault) => {
    const { stage, writer, holder } = outage(hosts, fault);
    expect(stage.writers).toEqual([writer]);
    expect(stage.type(holder, line)).toBe('done');
    expect(stage.writers).not.toContain(writer);
    stage.settle();
  });

  test('the old host goes on once a sender that died before its takeover is back', () => {
    const { stage, writer, holder, writersAfter } = outage(hosts, 'dead');
    stage.owner.afterOrder = (sender) => sender.crash('power-off');
    expect(stage.type(holder, 'peers:recover p0')).not.toBe('done');
    writer.start();
    expect(writersAfter(45_000)).toEqual([]);
    stage.settle();
  });

  test('doctor names the way out if that sender stays dead', () => {
    const { stage, writer, holder, writersAfter } = outage(hosts, 'dead');
    stage.owner.afterOrder = (sender) => sender.crash('power-off');
    stage.type(holder, 'peers:recover p0');
    writer.start();
    stage.run(45_000);
    expect(stage.owner.hints(writer)).toContain(`peers:recover ${holder.name}`);
    stage.type(writer, `peers:recover ${holder.name}`);
    expect(writersAfter(20_000)).toEqual(['p0']);
  });

  test.each(['peers:recover p0', 'peers:replace p0'])(
    'a host that was cut off during `%s` stops within seconds of its return',
    (line) => {
      const { stage, holder, writersAfter } = outage(hosts, 'cut off');
      stage.type(holder, line);
      expect(writersAfter(5_000)).toHaveLength(2);
      stage.heal();
      expect(writersAfter(6_000)).toEqual([holder.name]);
      stage.settle();
    },
  );
});

test('a host that has taken over stops if the other one has removed it meanwhile', () => {
  const { stage, writer, holder } = outage(2, 'cut off');
  holder.runtime.ignoresSigterm = true;
  stage.type(holder, 'peers:recover p0');
  stage.type(writer, 'peers:remove p1');
  stage.settle();
  expect(stage.writers).toEqual([writer]);
});

test('only one of two hosts that have removed each other goes on when they meet', () => {
  const { stage, writer, holder } = outage(2, 'cut off');
  stage.type(holder, 'peers:replace p0');
  stage.type(writer, 'peers:remove p1');
  stage.settle();
  expect(stage.writers).toEqual([writer]);
});

test('an overruled primary stops even if its host is already meant to follow', () => {
  const stage = new FailoverStage(2);
  const { primary, follower } = stage.cast();
  const [dyno] = primary.runtime.processes.keys();
  stage.split([primary]);
  stage.run(20_000);
  stage.servers.isLossExpected = true;
  stage.keepers.dispatch(follower, { tag: 'force' });
  stage.run(5_000);
  const deliver = primary.deliver.bind(primary);
  const withoutOps = vi.spyOn(primary, 'deliver').mockImplementation((from, message) => {
    if ((message as PeerMessage).t !== 'ops') deliver(from, message);
  });
  stage.heal();
  stage.until('it is meant to follow', () => stage.roles.follower !== null, 60_000);
  withoutOps.mockRestore();
  stage.untilSafe();
  expect([...primary.runtime.processes.keys()]).not.toContain(dyno);
});

test('a primary yields to a silent follower only if that was promoted', () => {
  const stage = new FailoverStage(2);
  const { primary, follower } = stage.cast();
  const plan = (at: typeof primary, other: typeof primary) =>
    planMeeting(
      at.state,
      Object.values(residentsOf(other.state)).flatMap(({ folders }) => folders),
    );
  stage.split([primary]);
  stage.run(20_000);
  expect(plan(primary, follower)).toEqual({ there: [], here: [] });
  stage.servers.isLossExpected = true;
  stage.keepers.dispatch(follower, { tag: 'force' });
  stage.run(5_000);
  expect(plan(primary, follower)).toEqual({ there: [], here: [expect.any(String)] });
  expect(plan(follower, primary)).toEqual({ there: [expect.any(String)], here: [] });
});

test('a command ends the wait of a restarted primary for its follower', () => {
  const stage = new FailoverStage(2);
  const { primary } = stage.cast();
  for (const peer of stage.peers) peer.crash('power-off');
  primary.start();
  stage.run(60_000);
  expect(stage.servers.leaders()).toHaveLength(0);
  stage.keepers.dispatch(primary, { tag: 'force' });
  stage.until('writes work', () => stage.isServing, 15_000);
});

test('without the stop, the simulator finds two writers', () => {
  const { stage, holder } = outage(2, 'dead', 'stop');
  expect(() => {
    stage.type(holder, 'peers:recover p0');
    stage.run(10_000);
  }).toThrow('both write');
});

test.each([
  [null, ['p1']],
  ['binding', ['p0', 'p1']],
] as const)(
  'only the order holds back an agent that restarts without a link (taken out: %s)',
  (without, writers) => {
    const { stage, writer, holder, writersAfter } = outage(2, 'dead', without);
    stage.type(holder, 'peers:recover p0');
    stage.split([writer]);
    writer.start();
    expect(writersAfter(60_000)).toEqual(writers);
  },
);

test('only the repeated look stops a host whose link returns without its agent', () => {
  const play = (without: SimOldHosts['without']): string[] => {
    const { stage, writer, holder, writersAfter } = outage(2, 'cut off', without);
    writer.crash('agent-down');
    stage.type(holder, 'peers:recover p0');
    stage.heal();
    return writersAfter(20_000);
  };
  expect(play(null)).toEqual(['p1']);
  expect(() => play('meeting')).toThrow('both write');
});

test.each(['peers:recover p0', 'peers:replace p0'])(
  'after `%s`, the routers need no agent to stop the second writer',
  (line) => {
    const { stage, writer, holder, writersAfter } = outage(2, 'cut off');
    stage.type(holder, line);
    expect(writersAfter(5_000)).toHaveLength(2);
    for (const host of [writer, holder]) host.crash('agent-down');
    stage.heal();
    expect(writersAfter(4_000)).toEqual(['p1']);
    stage.settle();
  },
);

test('an old host that boots starts no dyno beside a new host without an agent', () => {
  const { stage, writer, holder, writersAfter } = outage(2, 'cut off');
  writer.crash('power-off');
  stage.type(holder, 'peers:recover p0');
  stage.run(5_000);
  holder.crash('agent-down');
  stage.heal();
  writer.runtime.onStart = () => expect.unreachable();
  writer.start();
  expect(writersAfter(60_000)).toEqual(['p1']);
});

test('a host that sees no majority offers no takeover, and asks for --force', () => {
  const stage = new OwnerStage(3);
  const { holder } = stage.cast();
  stage.split([holder]);
  stage.run(45_000);
  expect(stage.owner.hints(holder)).toEqual([]);
  expect(stage.type(holder, 'peers:recover p0')).toMatch(/^Cannot take over/);
  expect(stage.type(holder, 'peers:recover p0 --force')).toBe('done');
  stage.run(20_000);
  stage.settle();
});
