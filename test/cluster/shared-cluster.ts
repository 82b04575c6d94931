/*
 * Clusters that serve several test files, because starting one takes about ten seconds in a full run.
 * `scripts/test/projects.ts` finds these files by their import. They run in one worker in the order of their paths.
 */
import { readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, test } from 'vitest';
import { removeFromEngine } from '../../scripts/lib/host-containers.ts';
import { Cluster, QUICK_RELEASES, reportFailures, START_MS, startForTests } from './cluster.ts';

type Runtime = 'process' | 'docker';

const HOSTS: Readonly<Record<Runtime, number>> = { process: 3, docker: 1 };
const clusters: Partial<Record<Runtime, Cluster>> = {};

// oxlint-disable-next-line no-empty-pattern
const worker = test.extend('starts', { scope: 'worker' }, ({}, { onCleanup }) => {
  const starts: Partial<Record<Runtime, Promise<void>>> = {};
  onCleanup(async () => {
    clusters.process?.[Symbol.dispose]();
    using docker = clusters.docker;
    if (docker === undefined || starts.docker === undefined) return;
    docker.killAll();
    for (const { dir } of docker.peers) await removeFromEngine(dir);
  });
  return starts;
});

/**
 * Gives a test file three hosts with the process runtime, or one with Docker. Call it at the top level.
 * The file's apps and its files in `dir` are deleted after its last test. It must not stop a host, or leave anything
 * else that affects other files. If it has to, call `useCluster` instead.
 */
export function useSharedCluster(runtime: Runtime = 'process'): Cluster {
  const cluster = (clusters[runtime] ??= new Cluster(HOSTS[runtime], {
    ...QUICK_RELEASES,
    KITH_RUNTIME: runtime,
  }));
  worker.beforeAll(({ starts }) => (starts[runtime] ??= startForTests(cluster)), START_MS);
  reportFailures(cluster);
  afterAll(async () => {
    await destroyApps(cluster);
    deleteTestFiles(cluster);
  });
  return cluster;
}

export async function destroyApps(cluster: Cluster): Promise<void> {
  const ash = cluster.peer('ash');
  for (const { name } of await ash.call<readonly { name: string }[]>('/apps'))
    await ash.call(`/apps/${name}`, { method: 'DELETE' });
}

function deleteTestFiles(cluster: Cluster): void {
  for (const entry of readdirSync(cluster.dir)) {
    const isOfHost = cluster.peers.some(({ name }) => entry.startsWith(name));
    if (!isOfHost) rmSync(join(cluster.dir, entry), { recursive: true, force: true });
  }
}
