// @module-tag rsyslog
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { LogDrainResource } from '../../src/api/monitoring/log-drain.ts';
import { eventually } from '../helpers/eventually.ts';
import { deploy, formationMet } from './apps.ts';
import { WAIT_MS, useCluster } from './cluster.ts';
import { expectNoHoles, repeated, starts, writeCounter } from './counted-lines.ts';
import type { Peer } from './peer.ts';
import { startRsyslog, type Received } from './rsyslog.ts';

const TEST_MS = 480_000;
/**
 * The duplicates allowed on a slow host. Lines in flight are resent after a disconnect, and the app logs 30 per second.
 */
const FEW = 120;
/** A peer that lost the log drain's position would resend at least this many lines. */
const ALL_OF_THEM = 300;
const APP = 'counter';
const cluster = useCluster(3);
const ash = cluster.peer('ash');
const birch = cluster.peer('birch');
const cedar = cluster.peer('cedar');
let killed: Peer | null = null;
let rsyslog: Awaited<ReturnType<typeof startRsyslog>>;

beforeAll(async () => {
  rsyslog = await startRsyslog(join(cluster.dir, 'rsyslog'));
}, 300_000);
afterAll(async () => rsyslog?.[Symbol.asyncDispose]());

test('delivers logs from all peers to a real rsyslog', { timeout: TEST_MS }, async () => {
  await deploy(ash, APP, writeCounter(join(cluster.dir, 'counter')));
  await birch.kith(['ps:scale', 'counter=3', '-a', APP]);
  await formationMet(birch, APP, 3);
  const drain = await birch.json<LogDrainResource>([
    'drains:add',
    `syslog://127.0.0.1:${rsyslog.port}`,
    '-a',
    APP,
  ]);
  const dynos = ['counter.1', 'counter.2', 'counter.3'];
  const has = (dyno: string): boolean =>
    received().some(({ process, source }) => process === dyno && source === 'app');
  await eventually(() => dynos.every(has), { withinMs: WAIT_MS });
  const line = received().find(
    ({ process, source }) => process === 'counter.2' && source === 'app',
  ) as Received;
  expect(line).toMatchObject({ version: '1', priority: 190, host: drain.token, source: 'app' });
  await cedar.kith(['maintenance:on', '-a', APP]);
  await eventually(() => received().some(({ process, text }) => process === 'api' && /enabled/.test(text)), {
    withinMs: WAIT_MS,
  });
});

test('other peers list the log drain and reject a duplicate', { timeout: TEST_MS }, async () => {
  const [drain] = await cedar.json<readonly LogDrainResource[]>(['drains', '-a', APP]);
  expect(drain?.url).toBe(`syslog://127.0.0.1:${rsyslog.port}`);
  const again = await ash.tryKith(['drains:add', drain?.url ?? '', '-a', APP]);
  expect(again.status).not.toBe(0);
  expect(again.stderr).toContain('Url has already been taken');
});

test(
  'a log drain moves when its peer is drained, with no lost lines and few duplicates',
  { timeout: TEST_MS },
  async () => {
    await eventually(() => received().length > ALL_OF_THEM, { withinMs: 2 * WAIT_MS });
    const carrier = await carrierOf();
    const before = received().length;
    await carrier.kith(['peers:drain']);
    await eventually(async () => (await carrierOf()) !== carrier, { withinMs: WAIT_MS });
    await eventually(() => received().length > before + 100, { withinMs: WAIT_MS });
    expectNoHoles(received());
    expect(repeated(received())).toBeLessThan(FEW);
    await carrier.kith(['peers:drain', '--off']);
  },
);

test(
  'a log drain moves when its peer is stopped, with no lost lines and few duplicates',
  { timeout: TEST_MS },
  async () => {
    const carrier = await carrierOf();
    const [before, repeatedBefore] = [received().length, repeated(received())];
    await carrier.stop();
    await eventually(() => received().length > before + 100, { withinMs: WAIT_MS });
    expectNoHoles(received());
    expect(repeated(received()) - repeatedBefore).toBeLessThan(FEW);
    await carrier.start();
  },
);

test(
  'a log drain loses no lines and ends up on one peer after its peer is cut off and returns',
  { timeout: TEST_MS },
  async () => {
    const carrier = await carrierOf();
    // Freeze the agent with its connections open. The others declare it down without its knowledge.
    carrier.agent.signalAgent('SIGSTOP');
    try {
      await eventually(async () => (await carrierOf()) !== carrier, { withinMs: WAIT_MS });
      const before = received().length;
      await eventually(() => received().length > before + 100, { withinMs: WAIT_MS });
    } finally {
      carrier.agent.signalAgent('SIGCONT');
    }
    await cluster.allAlive();
    await formationMet(carrier, APP, 3);
    await eventually(() => carriers().length === 1, { withinMs: WAIT_MS });
    const before = received().length;
    await eventually(() => received().length > before + 100, { withinMs: WAIT_MS });
    await eventually(() => carriers().length === 1, { withinMs: WAIT_MS });
    expectNoHoles(received());
  },
);

test(
  'a log drain moves when its peer is killed, and loses no lines from the other peers',
  { timeout: TEST_MS },
  async () => {
    const carrier = await carrierOf();
    const heir = other(carrier);
    carrier.kill();
    killed = carrier;
    await eventually(async () => (await carrierOf()) !== carrier, { withinMs: WAIT_MS });
    await formationMet(heir, APP, 3, (dynos) => dynos.every(({ peer }) => peer.id !== carrier.id));
    const before = received().length;
    await eventually(() => received().length > before + 100, { withinMs: WAIT_MS });
    expectNoHoles(received());
  },
);

test('a removed log drain receives no more lines', { timeout: TEST_MS }, async () => {
  const carrier = await carrierOf();
  await other(carrier).kith(['drains:remove', `syslog://127.0.0.1:${rsyslog.port}`, '-a', APP]);
  await eventually(() => lastSaid(carrier)?.msg === 'log drain stopped', { withinMs: WAIT_MS });
  // The receiver may still be writing earlier lines, so check only lines logged from now on.
  const said = await lastCounted(carrier);
  const later = await eventually(
    async () => {
      const now = await lastCounted(carrier);
      return now === said ? null : now;
    },
    { withinMs: WAIT_MS },
  );
  await eventually(async () => (await lastCounted(carrier)) !== later, { withinMs: WAIT_MS });
  const [, start, number] = /^start (\d+) line (\d+)$/.exec(later) ?? [];
  const numbers = [...starts(received())].flatMap(([key, each]) => (key.endsWith(` ${start}`) ? each : []));
  expect(Math.max(...numbers)).toBeLessThan(Number(number));
});

/** The latest counter line in the app's log, read through this peer. */
async function lastCounted(peer: Peer): Promise<string> {
  const lines = await peer.kith(['logs', '-n', '1', '--source', 'app', '--dyno', 'counter', '-a', APP]);
  const [found] = /start \d+ line \d+/.exec(lines) ?? [];
  if (found === undefined) throw new Error(`No counter line in the log: ${lines}`);
  return found;
}

/** The peer's latest log entry about taking or releasing a log drain. */
function lastSaid(peer: Peer): { readonly time: number; readonly msg: string } | undefined {
  return peer
    .logTail(10_000)
    .split('\n')
    .filter((row) => /"msg":"log drain (started|stopped)"/.test(row))
    .map((row) => JSON.parse(row) as { time: number; msg: string })
    .at(-1);
}

/** The peers that have taken the log drain and not released it. */
function carriers(): readonly Peer[] {
  return cluster.peers.filter((peer) => lastSaid(peer)?.msg === 'log drain started');
}

/** The peer that took the log drain most recently. */
function carrierOf(): Promise<Peer> {
  return eventually(
    () =>
      cluster.peers
        .map((peer) => ({ peer, said: lastSaid(peer) }))
        .filter(({ said }) => said?.msg === 'log drain started')
        .toSorted((a, b) => (b.said?.time ?? 0) - (a.said?.time ?? 0))[0]?.peer,
    { withinMs: WAIT_MS },
  );
}

function other(peer: Peer): Peer {
  return cluster.peers.find((each) => each !== peer && each !== killed) as Peer;
}

function received(): readonly Received[] {
  return rsyslog.received();
}
