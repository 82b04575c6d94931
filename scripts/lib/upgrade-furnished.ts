import assert from 'node:assert/strict';
import type { UpgradeStepsResource } from '../../src/api/hosts/upgrade-step.ts';
import type { ServerStatus } from '../../src/api/servers/status-types.ts';
import { Cluster, inviteOf, startCluster } from '../../test/cluster/cluster.ts';
import { eventually } from '../../test/helpers/eventually.ts';
import { clusterProfile } from '../../test/hosts/upgrades/cluster-profile.ts';
import { addCopyAndSchedules, addStores, furnish, type Kith } from '../../test/hosts/upgrades/furnish.ts';
import { Writer } from '../../test/hosts/upgrades/writer.ts';

/** `program` is the old launcher, and `file` today's package. `isBehind`: the two cannot form a cluster. */
export type OldVersion = { readonly program: string; readonly file: string; readonly isBehind: boolean };

const LONG = { withinMs: 1_800_000 };

/** Upgrades three furnished hosts while apps write, applies all steps, and compares the result with a new cluster. */
export async function upgradeFurnished(
  old: OldVersion,
  env: Readonly<Record<string, string>>,
): Promise<void> {
  const upgraded = await profileOf(new Cluster(3, env), (cluster) => upgrade(cluster, old));
  const fresh = await profileOf(await startCluster(1, env), (cluster) =>
    addStores((args) => cluster.peer('ash').kith(args)),
  );
  assert.deepEqual(upgraded, fresh);
  console.log("No acknowledged write is lost, and the settings, policy and scripts equal a new cluster's.");
}

async function profileOf(given: Cluster, prepare: (cluster: Cluster) => Promise<void>): Promise<unknown> {
  using cluster = given;
  try {
    await prepare(cluster);
    return await clusterProfile(cluster.peer('ash'));
  } catch (error) {
    cluster.reportFailure('the upgrade');
    throw error;
  } finally {
    await Promise.allSettled(cluster.peers.map((peer) => peer.killWithContainers()));
  }
}

async function upgrade(cluster: Cluster, { program, file, isBehind }: OldVersion): Promise<void> {
  const [ash, birch] = [cluster.peer('ash'), cluster.peer('birch')];
  const oldKith: Kith = (args) => ash.kith(args, { ...LONG, program });
  await ash.start({ program });
  for (const peer of cluster.peers.slice(1))
    await peer.start({ program, args: ['--join', await inviteOf(ash)] });
  await cluster.allAlive();
  await furnish(oldKith);
  await oldKith(['ps:scale', 'web=2', '-a', 'shop']);
  await addCopyAndSchedules(oldKith, birch.name);

  let entrance = birch;
  await using writer = new Writer((app, path) => entrance.request(app, path));
  const check = async (phase: string): Promise<void> => {
    const lost = await writer.lost();
    console.log(`${phase}\n${writer.report()}`);
    assert.deepEqual(lost, []);
  };
  await check('Before the upgrade');

  const reinstall = async (): Promise<void> => {
    for (const peer of cluster.peers) {
      entrance = peer === birch ? ash : birch;
      await writer.more();
      await peer.stop();
      await peer.start();
      await cluster.allAlive();
    }
  };
  if (isBehind) {
    const { status, stdout, stderr } = await ash.tryKith(['upgrade', file], { ...LONG, program });
    console.log(stdout, stderr);
    assert.equal(status, 1);
    assert.match(stdout + stderr, /0\.24\.0/);
    await check('During the refused upgrade');
    for (const peer of cluster.peers) await peer.stop();
    await Promise.all(cluster.peers.map((peer) => peer.start()));
    await cluster.allAlive();
    for (const app of ['shop', 'notes']) await ash.kith(['ps:wait', '-a', app], LONG);
  } else console.log(await oldKith(['upgrade', file]));
  await check('During the upgrade');

  console.log(await ash.kith(['upgrade:finish', '--confirm', 'upgrade'], LONG));
  console.log(await ash.kith(['redis:separate', '--all'], LONG));
  await check('During the steps');
  const { steps } = await ash.call<UpgradeStepsResource>('/kith/upgrade/steps');
  if (steps.some(({ state }) => state === 'manual')) {
    await reinstall();
    await check('While each host stops for its new installation');
  }
  for (const app of ['shop', 'notes'])
    await eventually(
      async () =>
        (await ash.call<ServerStatus[]>(`/kith/apps/${app}/servers`)).every(
          ({ survives }) => survives === 'automatic',
        ),
      { withinMs: 180_000, everyMs: 500 },
    );
  console.log((await ash.tryKith(['doctor'])).stdout);
}
