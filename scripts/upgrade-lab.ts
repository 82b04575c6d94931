/*
 * Upgrades three agents under constant requests. `npm run upgrade-lab -- STEP...` runs only some steps:
 *
 * - old: three hosts and a site, from the previous release's real package and with its CLI, while one host is off for a while
 * - furnished: a cluster with databases comes from that release, takes all upgrade steps, and must equal a new one
 * - behind: the same from a much older version, which must refuse the upgrade, so that all hosts stop and start
 * - good: the real package from a registry
 * - broken: three broken packages
 * - power: a power cut during a host's trial
 * - sites: the real package goes on to two sites, in waves
 */
import assert from 'node:assert/strict';
import { cpSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { readChoice } from '../agent/hosts/upgrades/choice.ts';
import { buildOf, parseBuild } from '../outside/build.ts';
import { answers, deploy, formationMet, writeApp } from '../test/cluster/apps.ts';
import { Cluster, inviteOf } from '../test/cluster/cluster.ts';
import type { Peer } from '../test/cluster/peer.ts';
import { Traffic } from '../test/cluster/traffic.ts';
import { eventually } from '../test/helpers/eventually.ts';
import {
  BROKEN,
  packAgent,
  packCheckout,
  packFiles,
  serveRegistry,
} from '../test/hosts/upgrades/packages.ts';
import { agentLauncher, KITH, ROOT } from './lib/agent-process.ts';
import { hostProcesses } from './lib/host-processes.ts';
import { must, run } from './lib/kith.ts';
import { installOldPackage, packKith, PREVIOUS_RELEASE } from './lib/old-package.ts';
import { upgradeFurnished } from './lib/upgrade-furnished.ts';
import { siteInvite, siteWhen } from '../test/helpers/sites.ts';
import type { RolloutResource } from '../src/api/sites/rollout.ts';

const APP = 'steady';
const VERSION = '99.0.0';
/** Kith 0.5.0. */
const FAR_BEHIND = '66c8d609';
const ENV = { KITH_RUNTIME: process.env['KITH_RUNTIME'] ?? 'process' };
const LONG = { withinMs: 1_800_000 };

using cluster = new Cluster(3, ENV);
const ash = cluster.peer('ash');
const STEPS: Readonly<Record<string, () => Promise<void>>> = { old, good, broken, power, sites };
const steps =
  process.argv.length > 2 ? process.argv.slice(2) : ['behind', 'furnished', ...Object.keys(STEPS)];
const previous = steps.some((name) => name === 'old' || name === 'furnished')
  ? await installOldPackage(PREVIOUS_RELEASE, join(cluster.dir, 'old'))
  : '';
const today = steps.some((name) => ['old', 'furnished', 'behind'].includes(name))
  ? await packKith(ROOT, cluster.dir)
  : '';
const installed = steps.includes('old') ? previous : agentLauncher();
if (steps.includes('behind')) {
  const program = await installOldPackage(FAR_BEHIND, join(cluster.dir, 'behind'));
  await upgradeFurnished({ program, file: today, isBehind: true }, ENV);
}
if (steps.includes('furnished'))
  await upgradeFurnished({ program: previous, file: today, isBehind: false }, ENV);
if (steps.some((name) => name in STEPS)) await onBareCluster();

async function onBareCluster(): Promise<void> {
  try {
    await ash.start({ program: installed });
    for (const peer of cluster.peers.slice(1))
      await peer.start({ program: installed, args: ['--join', await inviteOf(ash)] });
    await cluster.allAlive();
    await deploy(ash, APP, writeApp(join(cluster.dir, APP)));
    await ash.kith(['ps:scale', 'web=3', '-a', APP]);
    await formationMet(ash, APP, 3);
    for (const name of steps) await STEPS[name]?.();
  } catch (error) {
    cluster.reportFailure('the upgrade');
    throw error;
  } finally {
    await Promise.allSettled(cluster.peers.map((peer) => peer.stop()));
  }
}

async function old(): Promise<void> {
  const build = buildOf(join(ROOT, 'dist'));
  const [birch, cedar, site] = [cluster.peer('birch'), cluster.peer('cedar'), cluster.stranger('derby')];
  const oldKith = (...args: readonly string[]): Promise<string> => ash.kith(args, { program: previous });
  const versions = async (peer = ash): Promise<ReadonlySet<unknown>> =>
    new Set((await peer.peers()).map(({ version }) => version));
  const runsToday = (peer: Peer): Promise<unknown> =>
    eventually(async () => isDeepStrictEqual(await versions(peer), new Set([build])), {
      ...LONG,
      everyMs: 500,
    });
  await site.start({ program: previous, args: ['--join', await siteInvite(ash, site.name)] });
  await siteWhen(ash, site.name);
  await oldKith('sites:deploy', '--wait', '5s', '-a', APP);
  await answers(site, APP, /web/);

  const traffic = new Traffic([ash, birch, site], APP);
  await cedar.stop();
  await underTraffic(['upgrade', today], /2 of 3 hosts/, previous, [ash, birch]);
  await deploy(ash, APP, writeApp(join(cluster.dir, APP), 'meanwhile'));
  await cedar.start({ program: previous });
  await answers(cedar, APP, /web/);
  const atCedar = new Traffic([cedar], APP);
  for (const peer of [ash, site]) await runsToday(peer);
  console.log(await ash.kith(['upgrade:finish', '--confirm', 'upgrade'], LONG));
  for (const peer of [...cluster.peers, site]) await answers(peer, APP, /^meanwhile web/);
  for (const each of [traffic, atCedar]) await each.stop();
  const failures = [...traffic.failures, ...atCedar.failures];
  console.log(
    `${failures.length} of ${traffic.asked + atCedar.asked} requests failed at three hosts and a site`,
  );
  assert.deepEqual(failures.slice(0, 10), []);
  console.log(await oldKith('cluster'), await oldKith('sites'));
  await site.stop();
  await ash.kith(['sites:remove', site.name, '--confirm', site.name]);

  assert.match((await ash.tryKith(['upgrade', today])).stderr, /already run/);
  await deploy(ash, APP, writeApp(join(cluster.dir, APP), 'upgraded'));
  await formationMet(ash, APP, 3);

  const later = `${parseBuild(build).version}+99991231000000`;
  await underTraffic(['upgrade', packCheckout(cluster.dir, later)], /3 of 3 hosts/, installed);
  assert.deepEqual(await versions(), new Set([later]));
  assert.match((await ash.tryKith(['upgrade', today])).stderr, /--downgrade/);

  // The supervisor comes from the installed package, and the other steps test today's.
  for (const peer of cluster.peers) {
    await peer.stop();
    await peer.start();
    await cluster.allAlive();
  }
  await formationMet(ash, APP, 3);
}

async function packBuild(version: string): Promise<string> {
  must(await run('npm', ['run', 'build'], LONG));
  const dir = join(cluster.dir, `real-${version}`);
  cpSync(join(ROOT, 'dist'), join(dir, 'package', 'dist'), { recursive: true });
  const manifest = JSON.stringify({
    ...(JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8')) as object),
    version,
  });
  return packFiles(dir, { 'package.json': manifest, 'dist/package.json': manifest });
}

async function good(): Promise<void> {
  await using registry = await serveRegistry(VERSION, await packBuild(VERSION));
  await underTraffic(
    ['upgrade', VERSION, '--package', '@example/kith', '--registry', registry.url],
    /3 of 3 hosts/,
  );
  for (const peer of cluster.peers)
    await eventually(() => routersOf(peer).every((line) => line.includes('/versions/')), LONG);
  await deploy(ash, APP, writeApp(join(cluster.dir, APP), 'two'));
  await formationMet(ash, APP, 3);
  console.log('All old routers have exited, and the new version deploys apps.');
}

async function broken(): Promise<void> {
  await underTraffic(['upgrade', packAgent(cluster.dir, '99.1.0', BROKEN.atImport)], /does not load/);
  await underTraffic(['upgrade', packAgent(cluster.dir, '99.2.0', BROKEN.atStart)], /exited with status 3/);
  await underTraffic(['upgrade', packAgent(cluster.dir, '99.3.0', BROKEN.hanging)], /did not come up/);
}

async function power(): Promise<void> {
  await ash.kith(['upgrade', packAgent(cluster.dir, '99.4.0', BROKEN.hanging), '--no-wait']);
  const victim = await eventually(
    () => cluster.peers.find(({ dir }) => readChoice(dir).trial?.isStarted),
    LONG,
  );
  await victim.killWithContainers();
  await victim.start();
  const { stdout } = await ash.tryKith(['upgrade:status', '--wait']);
  console.log(stdout);
  assert.match(stdout, /stopped before the new agent was up/);
}

async function sites(): Promise<void> {
  const version = '99.5.0';
  const boxes = ['leeds', 'york'].map((name) => cluster.stranger(name));
  await using started = new AsyncDisposableStack();
  for (const box of boxes) {
    await box.start({ args: ['--join', await siteInvite(ash, box.name)] });
    started.defer(() => box.stop());
    await siteWhen(ash, box.name);
  }
  await ash.kith(['sites:deploy', '--first', 'leeds', '--wait', '5s', '-a', APP]);
  for (const box of boxes) await answers(box, APP, /web/);
  const file = await packBuild(version);
  const traffic = new Traffic(boxes, APP);
  await underTraffic(['upgrade', file], /3 of 3 hosts/);
  const upgraded = new Set<string>();
  await eventually(
    async () => {
      const { state, approved } = await ash.call<RolloutResource>('/kith/upgrade/rollout');
      for (const box of boxes.toReversed())
        if ((await box.peers())[0]?.version === version) upgraded.add(box.name);
      return (
        state === 'halted' || (state === 'done' && approved === version && upgraded.size === boxes.length)
      );
    },
    { ...LONG, everyMs: 500 },
  );
  await traffic.stop();
  console.log(
    `${await ash.kith(['sites'])}${traffic.failures.length} of ${traffic.asked} requests at the sites failed`,
  );
  assert.deepEqual([...upgraded], ['leeds', 'york']);
  assert.deepEqual(traffic.failures.slice(0, 10), []);
}

async function underTraffic(
  args: readonly string[],
  expected: RegExp,
  cli: string = KITH,
  hosts: readonly Peer[] = cluster.peers,
): Promise<void> {
  const began = performance.now();
  const traffic = new Traffic(hosts, APP);
  const env = { KITH_HOST: `unix:${join(ash.dir, 'kith.sock')}` };
  const { stdout, stderr } = await run(cli, args, { ...LONG, env });
  await traffic.stop();
  const seconds = Math.round((performance.now() - began) / 1_000);
  console.log(
    `${stdout}${stderr}${traffic.failures.length} of ${traffic.asked} requests failed in ${seconds} s\n`,
  );
  assert.match(stdout, expected);
  assert.deepEqual(traffic.failures.slice(0, 10), []);
}

function routersOf({ dir }: Peer): readonly string[] {
  return hostProcesses(dir)
    .map((pid) => readFileSync(`/proc/${pid}/cmdline`, 'utf8'))
    .filter((line) => line.includes('/router/main.'));
}
