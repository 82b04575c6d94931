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
/** The restore is cut when this share of the library's bytes has arrived. */
const CUT_SHARE = 0.15;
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
  const usedBytes = (): number => {
    const { blocks, bfree, bsize } = statfsSync(library.disks.of(first));
    return (blocks - bfree) * bsize;
  };
  const cutAt = usedBytes() + bytesOf(library.photos) * CUT_SHARE;
  let ended: string | null = null;
  void library.withPassphrase('cluster:restore', library.target).then(
    (said) => (ended = said),
    (error: unknown) => (ended = String(error)),
  );
  await until('a part of the library', () => ended !== null || usedBytes() > cutAt, 5, JOB_MS);
  if (ended !== null) throw new Error(`The restore ended before it could be cut: ${String(ended)}`);
  for (const pid of pidsOf(first, 'restic')) signalIfRunning(pid, 'SIGSTOP');
  const serves = (app: string): Promise<unknown> => library.askApp(app, 'visit', []);
  await until('the small app to serve before the library is back', () => serves(SMALL_APP), 500);
  mustBeSound('The small app', await library.askApp<Checked>(SMALL_APP, 'check', []));
  if (pidsOf(first, 'dyno').length > 1) throw new Error(`"${APP}" has started on a part of its files`);
}

export async function cutPower({ lab, disks }: LibraryLab): Promise<void> {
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
