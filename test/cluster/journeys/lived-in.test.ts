// @module-tag curl
// @module-tag netlab
// @module-tag postgresql
// @module-tag python
// @module-tag restic
/* A feature that is off again must leave nothing behind. SEED chooses another order of the features. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, test } from 'vitest';
import { inNetwork } from '../../../scripts/lib/agent-process.ts';
import type { LabHost } from '../../../scripts/netlab/host.ts';
import { Lab } from '../../../scripts/netlab/lab.ts';
import { APP_SOURCE } from '../../../scripts/netlab/writers.ts';
import { unitOf } from '../../../src/prng.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { START_MS } from '../cluster.ts';
import { FEATURES, Owner, PATIENT, SERVED } from './lived-in/features.ts';
import { growth, measureRest, type Rest } from './lived-in/rest.ts';

const SEED = Number(process.env['SEED'] ?? 1);
const ORDER = Object.entries(FEATURES).toSorted(
  ([a], [b]) => unitOf(`${SEED} ${a}`) - unitOf(`${SEED} ${b}`),
);
const PROGRAMS = join(import.meta.dirname, 'lived-in');

const parts = new AsyncDisposableStack();
let lab: Lab;
let owner: Owner;
let hosts: readonly LabHost[];
let counts: string;
let whenNew: Rest;

beforeAll(async () => {
  counts = parts.use(await tempDir()).path;
  const counter = `--require "${join(PROGRAMS, 'count-timers.cjs')}"`;
  const env = { NODE_OPTIONS: counter, TIMER_COUNTS: counts };
  lab = parts.use(await Lab.open({ env, hosts: 4, seed: SEED, usesRealDisk: true, startsAlone: true }));
  owner = new Owner(lab);
  const [command, ...front] = inNetwork(lab.network.laptop, process.execPath);
  const receiver = parts.use(spawn(command, [...front, join(PROGRAMS, 'receiver.ts')]));
  receiver.stdout.on('data', (data: Buffer) => (owner.received += data.toString()));
  hosts = lab.hosts.slice(0, 3);
  for (const host of hosts.slice(1)) await host.start(['--join', await lab.invite(lab.first)]);
}, START_MS);

afterEach(({ task }) => {
  if (task.result?.state !== 'fail') return;
  const logs = join(tmpdir(), `${basename(lab.dir)}-logs`);
  lab.saveLogs(logs);
  process.stderr.write(`The agents' logs are in ${logs}\n`);
});

afterAll(() => parts.disposeAsync());

test('a new cluster rests with one app', async () => {
  await lab.createApp('blog', APP_SOURCE);
  await owner.runs('ps:wait -a blog');
  for (const { index } of hosts) await owner.reaches(undefined, lab.network.address(index));
  // The first period still has the deploy in it.
  await measureRest(hosts, counts);
  whenNew = await measureRest(hosts, counts);
  expect(whenNew.wakeUps).not.toEqual([]);
});

test.each(ORDER)('the app serves after its owner has tried %s', async (_, tryOut) => {
  await tryOut(owner);
  await owner.runs('ps:wait -a blog');
  expect(await owner.loads()).toMatch(SERVED);
});

test('the cluster rests as quietly as when it was new', async () => {
  // Idle helpers and connections take a while to end.
  await expect.poll(async () => growth(whenNew, await measureRest(hosts, counts)), PATIENT).toEqual([]);
});

test('the app still moves when its host goes silent', async () => {
  const lost = hosts.find((host) => host.dynos('blog').length > 0);
  assert(lost !== undefined);
  await lab.network.setCable(lost.index, 'down');
  for (const { index } of hosts.filter((host) => host !== lost))
    await owner.reaches(undefined, lab.network.address(index));
});
