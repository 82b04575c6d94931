// @module-tag python
import { linkSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, expect, onTestFailed, test } from 'vitest';
import { eventually } from '../helpers/eventually.ts';
import { blobIds } from '../peer/wires.ts';
import { answers, deploy, formationMet, writeApp } from './apps.ts';
import { Cluster, inviteOf, WAIT_MS } from './cluster.ts';
import type { Peer } from './peer.ts';

const cluster = new Cluster(3);
afterAll(() => cluster[Symbol.dispose]());

/** Scales up by one until each of `hosts` has a dyno. Another may take the share of a host that is busy for a moment. */
async function spreadOver(peer: Peer, hosts: readonly Peer[]): Promise<void> {
  const scale = async (count: number) => {
    await peer.kith(['ps:scale', `web=${count}`, '-a', 'blog']);
    for (const host of hosts) await formationMet(host, 'blog', count);
    return new Set((await peer.dynos('blog')).map((dyno) => dyno.peer.id)).size;
  };
  await cluster.allAlive(hosts);
  await eventually(
    async () => {
      await scale(hosts.length - 1);
      return (await scale(hosts.length)) === hosts.length;
    },
    { withinMs: WAIT_MS },
  );
}

test('a peer with 25,000 blobs shares an app with hosts that join later', { timeout: 480_000 }, async () => {
  onTestFailed(({ task }) => cluster.reportFailure(task.name));
  const [ash, birch, cedar] = [cluster.peer('ash'), cluster.peer('birch'), cluster.peer('cedar')];
  const empty = join(cluster.dir, 'empty');
  writeFileSync(empty, '');
  mkdirSync(join(ash.dir, 'blobs'), { recursive: true, mode: 0o700 });
  for (const id of blobIds(25_000)) linkSync(empty, join(ash.dir, 'blobs', id));
  await ash.start();
  // The others join later, so only facts can tell them who holds the slug.
  await deploy(ash, 'blog', writeApp(join(cluster.dir, 'blog')));
  await birch.start({ args: ['--join', await inviteOf(ash)] });
  await spreadOver(birch, [ash, birch]);
  await cedar.start({ args: ['--join', await inviteOf(ash)] });
  await spreadOver(cedar, cluster.peers);
  for (const peer of cluster.peers) await answers(peer, 'blog', /^one web/);
  expect((await cedar.tryKith(['doctor'])).stdout).not.toContain('could not send');
});
