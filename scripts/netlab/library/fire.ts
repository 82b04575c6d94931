import { rmSync, statfsSync } from 'node:fs';
import { join } from 'node:path';
import { mustBeSound, type Checked } from '../files/folders.ts';
import { APP } from '../files/notes-session.ts';
import { pidsOf } from '../files/processes.ts';
import { signalIfRunning } from '../host.ts';
import { until } from '../until.ts';
import { JOB_MS, type LibraryLab } from './library-lab.ts';
import { bytesOf, mustHavePhotos } from './photos.ts';

/** Its name sorts after that of the library's app, and it is created later. */
export const SMALL_APP = 'vault';
/** The restore is held after this share of the library's bytes, and cut after as much again. */
const STEP_SHARE = 0.15;
const NEW_ADDRESS = 50;

/** Leaves only the USB disk, and starts an empty host in place of the first. */
export async function burn(library: LibraryLab): Promise<void> {
  const { lab, disks } = library;
  for (const host of lab.hosts) {
    host.powerOff();
    if (host.engine !== null) rmSync(host.engine.dir, { recursive: true });
    await lab.network.resetKernel(host.index);
    await disks.destroy(host);
    await disks.format(host, library.systemBytes);
  }
  await lab.network.setAddress(0, NEW_ADDRESS);
  await lab.first.start();
}

/** Holds the restore in the middle of the library. The small app must serve then, and the library's app must not. */
export async function restoreSmallApp(library: LibraryLab): Promise<void> {
  const { first } = library.lab;
  let ended: string | null = null;
  void library.withPassphrase('cluster:restore', library.target).then(
    (said) => (ended = said),
    (error: unknown) => (ended = String(error)),
  );
  await holdRestore(library, () => ended);
  const serves = (app: string): Promise<unknown> => library.askApp(app, 'visit', []);
  await until('the small app to serve before the library is back', () => serves(SMALL_APP), 500);
  mustBeSound('The small app', await library.askApp<Checked>(SMALL_APP, 'check', []));
  if (pidsOf(first, 'dyno').length > 1) throw new Error(`"${APP}" has started on a part of its files`);
}

/** The restore first goes on for a while, so that the cut loses files from the cache. */
export async function cutPower(library: LibraryLab): Promise<void> {
  const { lab, disks } = library;
  for (const pid of pidsOf(lab.first, 'restic')) signalIfRunning(pid, 'SIGCONT');
  await holdRestore(library, () => null);
  await lab.cutPower(lab.first);
  await disks.loseCache(lab.first);
  await lab.restorePower(lab.first);
}

export async function finishRestore(library: LibraryLab): Promise<void> {
  await library.withPassphrase('cluster:restore', library.target);
  for (const app of [SMALL_APP, APP])
    await until(`"${app}"`, () => library.askApp(app, 'visit', []), 500, JOB_MS);
}

/** Compares every name and byte of the library, and checks the app's rows and uploads. */
export async function mustBeRestored(library: LibraryLab): Promise<void> {
  await mustHavePhotos(join(await library.folder(), 'library'), library.photos);
  const checked = await library.ask<Checked>('check');
  mustBeSound('The volume', checked);
  const { size } = new Set(library.clients.acks().map(({ id }) => id)).difference(new Set(checked.ids));
  if (size > 0) throw new Error(`The volume lacks ${size} acknowledged rows`);
}

/** Suspends restic once another share of the library has arrived. */
async function holdRestore({ lab, disks, photos }: LibraryLab, ended: () => string | null): Promise<void> {
  const usedBytes = (): number => {
    const { blocks, bfree, bsize } = statfsSync(disks.of(lab.first));
    return (blocks - bfree) * bsize;
  };
  const enough = usedBytes() + bytesOf(photos) * STEP_SHARE;
  await until('a part of the library', () => ended() !== null || usedBytes() > enough, 5, JOB_MS);
  if (ended() !== null) throw new Error(`The restore ended before it could be cut: ${ended()}`);
  for (const pid of pidsOf(lab.first, 'restic')) signalIfRunning(pid, 'SIGSTOP');
}
