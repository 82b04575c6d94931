/* A second library in a host folder, which joins the cluster's backups. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { FolderResource } from '../../../src/api/data/folder.ts';
import type { LibraryLab } from './library-lab.ts';
import { createPhotos, mustHavePhotos, planPhotos, type Photos } from './photos.ts';

const NAME = 'albums';

export async function addAlbums(library: LibraryLab): Promise<void> {
  const { first } = library.lab;
  await createPhotos(pathOf(library), albumsOf(library));
  await first.kith('folders:add', NAME, pathOf(library), '--peer', first.name, '--backup');
}

/** The new host has an empty disk in place of the old one. */
export async function restoreAlbums(library: LibraryLab): Promise<void> {
  const { first } = library.lab;
  mkdirSync(pathOf(library), { recursive: true });
  await first.kith('folders:add', NAME, pathOf(library), '--peer', first.name);
  const [folder] = await first.api<readonly FolderResource[]>('GET', '/kith/folders');
  await library.withPassphrase('backups:restore', folder?.last_backup?.id ?? 'none', '--folder', NAME);
}

export function mustHaveAlbums(library: LibraryLab): Promise<void> {
  return mustHavePhotos(pathOf(library), albumsOf(library));
}

function pathOf({ disks, lab }: LibraryLab): string {
  return join(disks.of(lab.first), NAME);
}

/** Smaller than the library, but one reading of it still exceeds the lab's limit. */
function albumsOf({ photos: { count } }: LibraryLab): Photos {
  return { count: Math.ceil(count / 10), videos: Math.ceil(planPhotos(count).videos / 2), tagged: 0 };
}
