import { mkdirSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test, vi } from 'vitest';
import { LostWrites } from '../../agent/monitoring/events/lost-writes.ts';
import { keptCopies } from '../../agent/peer/kept-copies.ts';
import { describeEntry } from '../../src/api/events/describe-entry.ts';
import type { OpId, PeerId } from '../../src/ids.ts';
import type { Command } from '../../src/ledger/command.ts';
import type { Work } from '../../src/interfaces/setbacks.ts';
import { workProblem } from '../../src/monitoring/problems/checks/failing-work.ts';
import { preciseDuration } from '../../src/lib/text/duration.ts';
import { tempDir } from '../helpers/temp-dir.ts';
import { ATTEMPTS_MAX } from '../../src/monitoring/notifications/step-notifier.ts';
import { MirrorStage } from './mirror-stage.ts';
import { SimNotifications } from './sim-notifications.ts';
import type { SimPeer } from './sim-peer.ts';
import { Stage } from './stage.ts';
import { channelProblems } from '../../src/monitoring/problems/checks/work.ts';
import { heartbeatRoutes, sendsHeartbeats } from '../../src/monitoring/notifications/heartbeats.ts';
import { peerStatusesIn } from '../../src/peer/peer-statuses.ts';

const MINUTE = 60_000;
/** A twentieth of the seeds of the whole simulator. */
const SEEDS = Math.ceil(Number(process.env['KITH_SIM_SEEDS'] ?? 120) / 20);

function setUp(peers = 3, seed = 1): { stage: Stage; phone: SimNotifications; sender: SimPeer } {
  const stage = new Stage(peers, seed);
  const phone = new SimNotifications(stage);
  stage.run(MINUTE / 2);
  return { stage, phone, sender: phone.sender() };
}

function outage(stage: Stage, peer: SimPeer, downMs: number, upMs: number): void {
  peer.crash('power-off');
  stage.run(downMs);
  peer.start();
  stage.run(upMs);
}

test.each([2, 4])('reports the loss and return of the sender once among %i peers', (peers) => {
  const { stage, phone, sender } = setUp(peers);
  stage.deployed('blog', 1);
  sender.wallSkewMs = -86_400_000;
  outage(stage, sender, 2 * MINUTE, 2 * MINUTE);
  expect(phone.events).toEqual(['host.down', 'host.up']);
});

test('is silent about deploys, scaling to zero and restarts', () => {
  const { stage, phone, sender } = setUp();
  const app = stage.deployed('blog', 1);
  stage.deploy(sender, app, 'two');
  for (const peer of stage.peers) outage(stage, peer, 25_000, 10_000);
  stage.do(sender, { type: 'formation.scale', app, updates: [{ type: 'web', quantity: 0 }] });
  stage.run(2 * MINUTE);
  expect(phone.events).toEqual([]);
});

test('keeps a flapping host reported as down', () => {
  const { stage, phone, sender } = setUp(2);
  for (let flaps = 0; flaps < 8; flaps += 1) outage(stage, sender, 1.5 * MINUTE, MINUTE);
  expect(phone.events).toEqual(['host.down', 'host.up', 'host.down']);
});

test('an outage that nobody heard of does not delay the next recovery', () => {
  const { stage, phone, sender } = setUp(2);
  for (const peer of stage.peers) phone.offline.add(peer);
  stage.split([sender]);
  stage.run(2 * MINUTE);
  stage.heal();
  phone.offline.clear();
  stage.run(2 * MINUTE);
  outage(stage, sender, 2 * MINUTE, MINUTE);
  expect(phone.events).toEqual(['host.down', 'host.up']);
});

test('sends through another peer if the sender has no internet', () => {
  const { stage, phone, sender } = setUp();
  phone.offline.add(sender);
  stage.peers.find((peer) => peer !== sender)?.crash('power-off');
  stage.run(2 * MINUTE);
  expect(phone.events).toEqual(['host.down']);
});

test.each([
  ['one side', true, ['host.down', 'host.up']],
  ['both sides', false, ['host.down', 'host.down', 'host.up']],
])('reports a split with internet on %s', (_, isUnplugged, events) => {
  const { stage, phone, sender } = setUp(2);
  if (isUnplugged) phone.offline.add(sender);
  stage.split([sender]);
  stage.run(3 * MINUTE);
  stage.heal();
  phone.offline.clear();
  stage.run(3 * MINUTE);
  expect(phone.events).toEqual(events);
});

test('reports a full disk once, although it cannot record that', () => {
  const { stage, phone, sender } = setUp(1);
  sender.dispatch({ tag: 'storage', error: { code: 'disk_full', message: 'Full' } });
  sender.dispatch({
    tag: 'resources',
    disk: { freeMiB: 1, totalMiB: 9_000, trouble: 'full' },
    memoryUsedMiB: 1,
  });
  stage.run(5 * MINUTE);
  sender.dispatch({ tag: 'storage', error: null });
  sender.dispatch({ tag: 'resources', disk: { freeMiB: 5_000, totalMiB: 9_000 }, memoryUsedMiB: 1 });
  stage.run(2 * MINUTE);
  expect(phone.events).toEqual(['disk.full', 'disk.ok']);
});

test('warns once of a disk that hovers around the limit, and again when it is full', () => {
  const { stage, phone, sender } = setUp(1);
  for (const freeMiB of [1_900, 2_400, 1_900, 2_400, 100, 1_900, 5_000]) {
    sender.setDisk(null, freeMiB);
    stage.run(2 * MINUTE);
  }
  expect(phone.events).toEqual(['disk.filling', 'disk.full', 'disk.ok', 'disk.freed']);
});

test('reports a message that is too large to send, but not a queue that was full once', () => {
  const { stage, phone, sender } = setUp(1);
  const fact = { to: sender.peer, kind: 'facts', reason: 'queue_full', bytes: 1 };
  sender.dispatch({ tag: 'unsent', fact });
  stage.run(3 * MINUTE);
  expect(phone.events).toEqual([]);
  sender.dispatch({ tag: 'unsent', fact: { ...fact, reason: 'too_large' } });
  stage.run(13 * MINUTE);
  expect(phone.events).toEqual(['message.unsent', 'message.ok']);
});

test('reports a certificate before and after it expires', () => {
  const { stage, phone, sender } = setUp(1);
  const app = stage.create(sender, 'blog');
  const facts = {
    names: ['example.com'],
    startsAt: 0,
    expiresAt: sender.now().wall + MINUTE,
    issuer: '',
    subject: '',
    trusted: true,
  };
  stage.do(sender, {
    type: 'cert.set',
    app,
    cert: app as never,
    name: 'otter-1',
    displayName: null,
    chain: '',
    key: Uint8Array.of(1),
    facts,
  });
  stage.run(3 * MINUTE);
  expect(phone.events).toEqual(['certificate.expires', 'certificate.expired']);
});

test('gives up on a dead receiver, and tells doctor', () => {
  const { stage, phone, sender } = setUp(1);
  phone.offline.add(sender);
  sender.dispatch({ tag: 'resources', disk: { freeMiB: 100, totalMiB: 9_000 }, memoryUsedMiB: 1 });
  stage.run(240 * MINUTE);
  expect(phone.attempts).toBe(ATTEMPTS_MAX);
  expect(channelProblems(sender.state.fold.view, false)).toHaveLength(1);
});

test.each(Array.from({ length: SEEDS }, (_, at) => at + 1))(
  'keeps its invariants under random faults, seed %i',
  (seed) => {
    const { stage, phone } = setUp(3, seed);
    const { random } = stage.sim;
    const hasSplits = seed % 2 === 0;
    for (let faults = 0; faults < 5; faults += 1) {
      const peer = stage.peer(random.int(0, 2));
      const ms = random.between(1_000, 2.5 * MINUTE);
      peer.wallSkewMs = random.between(-3_600_000, 3_600_000);
      if (hasSplits && random.chance(0.5)) stage.split([peer]);
      else if (random.chance(0.3)) peer.stall(ms);
      else peer.crash(random.chance(0.5) ? 'power-off' : 'agent-down');
      stage.run(ms);
      stage.heal();
      peer.start();
      stage.run(random.between(5_000, MINUTE));
    }
    const lastWords = (): boolean[] => [
      ...new Map(phone.bySubject.map((each) => [each.subject, each.isProblem])).values(),
    ];
    stage.until('every alarm has its recovery', () => !lastWords().includes(true), 35 * MINUTE);
    // No run of an agent repeats a message. Without a split, a subject's distinct messages alternate.
    expect(new Set(phone.received.map(({ id, run }) => id + run)).size).toBe(phone.received.length);
    if (hasSplits) return;
    const distinct = new Map(phone.bySubject.map((each) => [each.id + each.subject, each])).values();
    for (const messages of Map.groupBy(distinct, ({ subject }) => subject).values()) {
      expect(messages.map(({ isProblem }) => isProblem)).toEqual(messages.map((_, at) => at % 2 === 0));
    }
  },
);

test.each([
  ['nothing about a backup that works at its next try', ['No space', null], []],
  [
    'repeated backup failures once, and the next success',
    ['No space', 'No space', 'No space', null],
    ['backup.failed', 'backup.ok'],
  ],
])('reports %s', (_, errors, events) => {
  const { stage, phone, sender } = setUp(1);
  const { peer } = sender;
  const what = { id: 'abcd2345', subject: { type: 'cluster' }, target: { type: 'peer', peer } } as const;
  const schedule = { ...what, cron: '0 3 * * *', zone: 'UTC', keep: 7, passphrase: null, isEnded: false };
  stage.do(sender, { type: 'backup.schedule', schedule });
  for (const [at, error] of errors.entries()) {
    const outcome = { schedule: what.id, attempts: at + 1, peer, at: sender.now().wall, file: null, error };
    stage.do(sender, { type: 'backup.run', outcome });
    stage.run(MINUTE);
  }
  expect(phone.events).toEqual(events);
});

test('closes all alarms of a host that is removed', () => {
  const { stage, phone } = setUp(2);
  const lost = stage.peer(1);
  lost.dispatch({ tag: 'resources', disk: { freeMiB: 100, totalMiB: 9_000 }, memoryUsedMiB: 1 });
  stage.run(2 * MINUTE);
  lost.crash('power-off');
  stage.run(2 * MINUTE);
  stage.do(stage.peer(0), { type: 'member.remove', peer: lost.peer });
  stage.run(3 * MINUTE);
  expect(phone.events).toEqual(['disk.full', 'host.down', 'host.removed', 'alarm.closed']);
  expect(phone.received.map(({ isProblem }) => isProblem)).toEqual([true, true, false, false]);
  expect(phone.received[3]?.title).toBe(`No longer applies: ${phone.received[0]?.title}`);
});

/** Three hosts, and an app with its volumes on the PC. */
function house(volumes = 1): { stage: MirrorStage; phone: SimNotifications; pc: SimPeer } {
  const stage = new MirrorStage(3, 1, [], volumes);
  const phone = new SimNotifications(stage);
  stage.run(MINUTE / 2);
  return { stage, phone, pc: stage.cast().writer };
}

test.each([
  ['an agent that restarts', 'agent-down', 15, null],
  ['a late agent', 'agent-down', 90, /"notes" will not take over, because the host's router still answers/],
  ['a power cut', 'power-off', 180, /"notes" will take over in about 4m/],
  ['a clean reboot', 'shutdown', 45, null],
  ['a slow clean reboot', 'shutdown', 120, /"notes" will not take over without a command/],
] as const)('sends at most a beginning and an end for %s', (_, how, seconds, text) => {
  const { stage, phone, pc } = house();
  if (how === 'shutdown') stage.close(pc, how);
  else pc.crash(how);
  stage.run(seconds * 1_000);
  pc.start();
  stage.run(3 * MINUTE);
  expect(phone.received).toMatchObject(
    text === null ? [] : [{ event: 'host.down', text: expect.stringMatching(text) }, { event: 'host.up' }],
  );
});

test('tells of a lost host before its copies take over, and of all takeovers in one message', () => {
  const { stage, phone, pc } = house(2);
  outage(stage, pc, 6 * MINUTE, 3 * MINUTE);
  expect(phone.events).toEqual(['host.down', 'volume.failover', 'host.up']);
  expect(phone.received[0]).toMatchObject({ apps: ['notes'], hosts: [pc.name] });
  expect(phone.received[0]?.text).toMatch(/"notes" will take over in about .*kith peers:recover/);
  expect(phone.received[1]?.text).toMatch(/"data0".*up to .* of writes.*"data1"/);
});

test('states a limit for lost writes, and their real span once the former host has measured it', async () => {
  const stage = new MirrorStage(3, 1, [], 1);
  const { writer, holder } = stage.cast();
  writer.crash('power-off');
  stage.until('the copy takes over', () => stage.serves(holder), 7 * MINUTE);
  const view = () => holder.state.fold.view;
  const entry = view().timeline.failover.find(({ loss }) => loss !== undefined)!;
  const { asOf, copy } = entry.loss!;
  expect(describeEntry(view(), entry).message).toContain(`up to ${preciseDuration(entry.hlc.ms - asOf)} of`);

  await using dir = await tempDir();
  const folder = join(dir.path, 'volumes', '.kept', `1-volume.${copy}`);
  mkdirSync(folder, { recursive: true });
  for (const [name, ms] of Object.entries({ notes: asOf + 24_000, misdated: 2 * Date.now(), '.': asOf })) {
    if (name !== '.') writeFileSync(join(folder, name), '');
    utimesSync(join(folder, name), 0, ms / 1_000);
  }
  const command = async (note: Command) => stage.do(holder, note) as OpId[];
  const setbacks = { failed: vi.fn(), succeeded: vi.fn() };
  const measure = (store: typeof command) =>
    new LostWrites({ self: writer.peer, view, command: store }, dir.path, setbacks).look(
      new AbortController().signal,
    );
  await expect(measure(() => Promise.reject(new Error('full')))).rejects.toThrow('full');
  expect(workProblem(view(), 'pc', setbacks.failed.mock.lastCall![0] as Work, 'Full')?.message).toContain(
    `"measure the lost writes of ${view().apps.get(entry.app!)!.name}"`,
  );
  await measure(command);
  expect(setbacks.failed).toHaveBeenCalledOnce();
  expect(describeEntry(view(), entry).message).toMatch(/It lacks 24s of writes$/);
  expect((await keptCopies(dir.path, 'pc', view()))[0]?.message).toContain('has 24s of writes');
});

test('names the hosts in a failing task, and keeps ids that it does not know', () => {
  const { pc } = house();
  const { view } = pc.state.fold;
  const found = workProblem(view, 'pc', { kind: 'task', key: `ask ${pc.peer} for 4cf1928b` }, 'Full');
  expect(found?.message).toContain(`"ask ${view.members.get(pc.peer)!.name} for 4cf1928b"`);
});

test('tells of two hosts that fail and return together as one event', () => {
  const { stage, phone, pc } = house();
  const hosts = [pc, stage.cast().holder];
  for (const host of hosts) host.crash('power-off');
  stage.run(4 * MINUTE);
  for (const host of hosts) {
    host.start();
    stage.run(10_000);
  }
  stage.run(3 * MINUTE);
  expect(phone.events).toEqual(['host.down', 'host.up']);
  expect(phone.received[0]?.covers).toContain('app.down');
  expect(phone.received.map((each) => each.hosts?.length)).toEqual([2, 2]);
});

test.each([50, 300])('sends nothing stale after the switch was off for %i s', (seconds) => {
  const { stage, phone } = house();
  for (const peer of stage.peers) {
    phone.offline.add(peer);
    for (const other of stage.peers) if (other !== peer) stage.sim.network.cut(peer.peer, other.peer);
  }
  stage.run(seconds * 1_000);
  // The receiver is reachable before the hosts have dialled each other again.
  phone.offline.clear();
  stage.run(25_000);
  stage.heal();
  stage.run(3 * MINUTE);
  expect(phone.attempts).toBeGreaterThan(0);
  expect(phone.events).toEqual([]);
});

test('a host that stays away hides no trouble of another host', () => {
  const { stage, phone, sender } = setUp();
  stage.peers.find((peer) => peer !== sender)?.crash('power-off');
  stage.run(2 * MINUTE);
  sender.dispatch({ tag: 'resources', disk: { freeMiB: 100, totalMiB: 9_000 }, memoryUsedMiB: 1 });
  stage.run(2 * MINUTE);
  expect(phone.events).toEqual(['host.down', 'disk.full']);
});

test('tells of a reboot of all hosts once, if the PC boots last', () => {
  const { stage, phone, pc } = house();
  for (const peer of stage.peers) peer.crash('power-off');
  stage.run(MINUTE);
  for (const peer of stage.peers) if (peer !== pc) peer.start();
  outage(stage, pc, 2 * MINUTE, 4 * MINUTE);
  expect(phone.events).toEqual(['host.down', 'host.up']);
});

test('one host sends the heartbeat, down to the last one', () => {
  const stage = new Stage(3, 1);
  stage.do(stage.peer(0), {
    type: 'notify.add',
    channel: 'beat',
    url: Uint8Array.of(1),
    past: [],
    isHeartbeat: true,
  });
  for (const _ of stage.peers) {
    stage.run(MINUTE / 2);
    const senders = stage.peers.filter(
      (each) =>
        each.isRunning() && sendsHeartbeats(each.state.fold.view, peerStatusesIn(each.state), each.peer),
    );
    expect(
      senders.map(({ state: { fold } }) => [fold.view.heartbeats?.size, fold.view.channels.size]),
    ).toEqual([[1, 0]]);
    senders[0]?.crash('power-off');
  }
});

test('a rehearsal and a former member send no heartbeat', () => {
  const stage = new Stage(1, 1);
  stage.run(MINUTE / 2);
  const { peer, state } = stage.peer(0);
  const [{ view }, statuses] = [state.fold, peerStatusesIn(state)];
  expect([
    sendsHeartbeats(view, statuses, peer),
    sendsHeartbeats({ ...view, standing: 'rehearsal' }, statuses, peer),
    sendsHeartbeats({ ...view, members: new Map() }, statuses, peer),
  ]).toEqual([true, false, false]);
});

test('a failing heartbeat tries three hosts, and the others next time', () => {
  const hosts = ['a', 'b', 'c', 'd', 'e'] as PeerId[];
  const first = heartbeatRoutes(hosts, undefined);
  expect([first.join(''), heartbeatRoutes(hosts, first.at(-1)).join('')]).toEqual(['abc', 'cde']);
});
