import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { BackupResource, BackupScheduleResource } from '../../../src/api/data/backup.ts';
import type { VolumeResource } from '../../../src/api/data/volume.ts';
import { inNetwork } from '../../lib/agent-process.ts';
import { must, run } from '../../lib/kith.ts';
import { ENGINES, APP as DATABASE_APP, Server } from '../../netlab/databases/server.ts';
import { ROUTER } from '../../netlab/files/notes-session.ts';
import type { LabHost } from '../../netlab/host.ts';
import type { Lab } from '../../netlab/lab.ts';
import { until } from '../../netlab/until.ts';

/** An app with a live copy, and the indexes of its hosts. */
export type Copied = { readonly app: string; readonly writer: number; readonly holder: number };

/** The app whose commits are measured. */
export const NOTES: Copied = { app: 'notes', writer: 1, holder: 2 };
const COPIED: readonly Copied[] = [
  NOTES,
  { app: 'recipes', writer: 1, holder: 0 },
  { app: 'calendar', writer: 0, holder: 2 },
  { app: 'passwords', writer: 2, holder: 0 },
];
/** It has no volume until the photos arrive. */
export const PHOTOS: Copied = { app: 'photos', writer: 0, holder: 1 };
const OTHER_APPS = [DATABASE_APP, PHOTOS.app, 'wiki', 'start-page'];
const SOURCE = join(import.meta.dirname, 'app');
export const WORK_MS = 600_000;

/** Installs 8 apps, PostgreSQL and Redis with followers, and 4 live copies that fail over. */
export async function furnish(lab: Lab): Promise<void> {
  const { first } = lab;
  const addCopied = async ({ app, writer, holder }: Copied): Promise<void> => {
    await lab.createApp(app, SOURCE);
    await first.kith('volumes:create', 'data', '--peer', lab.host(writer).name, '-a', app);
    await first.kith('volumes:mount', 'data', 'web:/app/data', '-a', app);
    const to = ['--peer', lab.host(holder).name, '--failover', 'auto'];
    await first.kith('volumes:replicate', 'data', ...to, '-a', app);
    await untilCurrent(first, app);
    await first.kith('ps:wait', '-a', app);
  };
  const addOthers = async (): Promise<void> => {
    for (const app of OTHER_APPS) await lab.createApp(app, SOURCE);
    for (const engine of Object.keys(ENGINES) as (keyof typeof ENGINES)[]) {
      const server = new Server(engine, () => lab.hosts);
      await server.create();
      await server.ready(WORK_MS);
    }
    await first.kith('ps:wait', '-a', DATABASE_APP);
  };
  await Promise.all([addOthers(), ...COPIED.map(addCopied)]);
}

/** The installed service keeps these files in memory too. Disposing the result unmounts them. */
export async function keepLeasesInMemory({ hosts }: Lab): Promise<AsyncDisposable> {
  const mounts = new AsyncDisposableStack();
  for (const folder of hosts.map(({ dir }) => join(dir, 'leases'))) {
    mkdirSync(folder, { recursive: true });
    must(await run('mount', ['-t', 'tmpfs', 'leases', folder]));
    mounts.defer(async () => void (await run('umount', ['--lazy', folder])));
  }
  return mounts;
}

/** Makes the app store one small row. */
export async function commit(lab: Lab, { app, writer }: Copied): Promise<void> {
  const [command, ...front] = inNetwork(lab.host(writer).network, 'curl');
  const flags = ['-sSf', '--noproxy', '*', '-X', 'POST', '-H', `Host: ${app}.localhost`];
  must(await run(command, [...front, ...flags, `${ROUTER}/commit`]));
}

/** Waits for the first backups of the policy, so that none falls into a measurement. */
export function untilBackedUp(host: LabHost): Promise<boolean> {
  const isDone = async (): Promise<boolean> => {
    const schedules = await host.api<readonly BackupScheduleResource[]>('GET', '/kith/backup-schedules');
    const backups = await host.api<readonly BackupResource[]>('GET', '/kith/backups');
    return schedules.every(({ id }) =>
      backups.some(({ schedule, error }) => schedule === id && error === null),
    );
  };
  return until('the first backups', isDone, 1_000, WORK_MS);
}

export function untilCurrent(host: LabHost, app: string): Promise<boolean> {
  const isCurrent = async (): Promise<boolean> => {
    const [volume] = await host.api<readonly VolumeResource[]>('GET', `/kith/apps/${app}/volumes`);
    const copy = volume?.live_copy;
    return copy?.state === 'current' && (copy.fails_over || copy.failover === 'manual');
  };
  return until(`the live copy of "${app}"`, isCurrent, 1_000, WORK_MS);
}
