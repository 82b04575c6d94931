import { readFile } from 'node:fs/promises';
import { posix } from 'node:path';
import { text } from 'node:stream/consumers';
import { extract } from 'tar-stream';
import { FOLDER_PROFILE, folderInProfile } from '../../src/deploys/builds/layout/folder-profile.ts';
import { hasMountsToKeep, mustStrandNothing } from '../../src/deploys/builds/layout/stranded-mounts.ts';
import type { ProcessType } from '../../src/ids.ts';
import type { Blobs } from '../../src/interfaces/blobs.ts';
import type { LocalPeer } from '../../src/interfaces/local-peer.ts';
import type { App } from '../../src/ledger/apps/app-types.ts';
import { currentRelease } from '../../src/ledger/releases/current-release.ts';
import type { SlugRef } from '../../src/ledger/releases/release-types.ts';
import { parseImageConfig } from '../../src/lib/images/manifest.ts';
import { readZstd } from './archives/zstd-files.ts';

type Parts = {
  readonly blobs: Pick<Blobs, 'fetch' | 'path'>;
  readonly localPeer: Pick<LocalPeer, 'view' | 'peers' | 'open'>;
};

type Start = { readonly home: string; readonly env: readonly string[] };

/** The usual home, from which a first slug moves too. */
const HOME = '/app';
/** An uploaded slug may have anything under the profile's name. */
const PROFILE_BYTES_MAX = 64 * 1024;

/**
 * Refuses code whose processes start in another folder than the current code's, if that strands a mount.
 * It skips pulled images. It also skips code that Kith cannot read, because a new deploy must be able to replace that.
 * @param config the vars with which the new code will run
 */
export async function mustKeepMounts(
  parts: Parts,
  app: App,
  slug: SlugRef,
  signal: AbortSignal,
  config: App['config'] = app.config,
): Promise<void> {
  const former = currentRelease(app)?.slug ?? null;
  if (!hasMountsToKeep(app) || former?.id === slug.id || (former?.origin ?? slug.origin) !== undefined)
    return;
  if (former === null && slug.format === 'image') return;
  const [from, to] = await Promise.all(
    [former, slug].map(async (each) =>
      each === null ? { home: HOME, env: [] } : await startOf(parts, each, signal).catch(() => null),
    ),
  );
  if (from == null || to == null) return;
  const values = [...to.env, ...valuesOf(parts, app, config)];
  const homeFor = (type: ProcessType, code: SlugRef | null, home: string): string => {
    const own = code?.format === 'image' ? app.containers.get(type)?.settings.workingDir : undefined;
    return posix.resolve('/', own ?? home).replace(/^\/$/, '');
  };
  mustStrandNothing(parts.localPeer.view(), app, (type) => ({
    from: homeFor(type, former, from.home),
    to: homeFor(type, slug, to.home),
    values,
  }));
}

function valuesOf({ localPeer }: Parts, app: App, config: App['config']): readonly string[] {
  return [...config].flatMap(([key, { value }]) => {
    try {
      return value === null ? [] : localPeer.open(app.id, key, value);
    } catch {
      // This host lacks the key.
      return [];
    }
  });
}

async function startOf(
  { blobs, localPeer }: Parts,
  { id, format }: SlugRef,
  signal: AbortSignal,
): Promise<Start> {
  const alive = localPeer.peers().flatMap(({ peer, verdict }) => (verdict === 'alive' ? peer : []));
  await blobs.fetch(id, alive, signal);
  if (format !== 'image')
    return { home: posix.join(HOME, folderInProfile(await profileIn(blobs.path(id)))), env: [] };
  const { WorkingDir, Env } = parseImageConfig(await readFile(blobs.path(id), 'utf8')).config;
  return { home: WorkingDir ?? '', env: Env ?? [] };
}

/** A slug's entries are sorted, so this reads only its beginning. */
async function profileIn(path: string): Promise<string> {
  const [source, entries] = [readZstd(path), extract()];
  source.on('error', (error) => entries.destroy(error)).pipe(entries);
  try {
    for await (const entry of entries) {
      const [name, { size }] = [posix.normalize(entry.header.name), entry.header];
      if (name === FOLDER_PROFILE && size <= PROFILE_BYTES_MAX) return await text(entry);
      if ((name.split('/')[0] ?? '') > posix.dirname(FOLDER_PROFILE)) break;
      entry.resume();
    }
    return '';
  } finally {
    source.destroy();
  }
}
