import { hash } from 'node:crypto';
import { readdir } from 'node:fs/promises';
import { basename, extname, join } from 'node:path';
import { timeOfFolder } from '../../../src/api/files/file-sources.ts';
import { SERVER_KINDS } from '../../../src/databases/servers.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { View } from '../../../src/ledger/view.ts';
import type { Engine } from '../../../src/ledger/volumes/roles-types.ts';
import type { Volume } from '../../../src/ledger/volumes/volume-types.ts';

export type KeptFolder = { readonly id: string; readonly path: string; readonly engine: Engine | null };

/** The list must fit into one reply to a peer. */
const FOLDERS_MAX = 100;

/** The folders `TIME-VOLUME.COPY` in this host's `volumes/.kept`. */
export async function keptFolders(dataDir: string): Promise<readonly KeptFolder[]> {
  const dir = join(dataDir, 'volumes', '.kept');
  const folders = (await namesIn(dir)).slice(0, FOLDERS_MAX).map(async (name) => {
    const path = join(dir, name);
    const entries = await namesIn(path);
    const engine = SERVER_KINDS.find((kind) => entries.includes(kind.engine))?.engine ?? null;
    return { id: hash('sha256', name).slice(0, 10), path, engine };
  });
  return Promise.all(folders);
}

export function appOfKept({ apps }: Pick<View, 'apps'>, { path }: KeptFolder): App | undefined {
  return apps.values().find(({ volumes }) => volumes.keys().some((id) => basename(path).includes(id)));
}

export function volumeOfKept(app: App | undefined, { path }: KeptFolder): Volume | undefined {
  return app?.volumes.values().find(({ id }) => basename(path).includes(id));
}

export function copyOfKept({ path }: Pick<KeptFolder, 'path'>): string {
  return extname(path).slice(1);
}

export function timeOfKept({ path }: Pick<KeptFolder, 'path'>): number | null {
  return timeOfFolder(basename(path));
}

function namesIn(dir: string): Promise<readonly string[]> {
  return readdir(dir).catch(() => []);
}
