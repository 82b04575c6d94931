import { createReadStream, statSync } from 'node:fs';
import { createZstdCompress } from 'node:zlib';
import { isWithin } from '../../../../../src/lib/limits/mount-paths.ts';
import { poll } from '../../../api/poll.ts';
import { CliError } from '../../../line/cli-error.ts';
import type { Context } from '../../../line/context.ts';
import { COPY_MS, volumesPath, type VolumePath } from '../../../data/volumes.ts';
import { runsAsLocalUser } from '../file/confinement.ts';
import type { Change, Comparison } from './change.ts';
import { digestEntries, listFolder, withArchive, type Entry } from './folder-archive.ts';
import { hostOf } from './hosts.ts';
import { COPYING_VAR, type Marker, type VolumeRecord } from './marker.ts';
import type { Home } from './volume-homes.ts';
import { shownPath } from '../../../portable-path.ts';
import { formatSize } from '../../../../../src/lib/text/format-size.ts';

export const COPY_MIB_DEFAULT = 1_024;
/** Each run reads folders up to this size, to notice edits. Larger ones hold data rather than settings. */
const WATCHED_MIB = 64;
const READY_MS = 120_000;

export type Filling = { readonly changes: readonly Change[]; readonly sources: Marker['sources'] };

/** Creates volumes and copies folders into them. Also returns the records for the service's marker. */
export async function fillChanges(comparison: Comparison): Promise<Filling> {
  const { marker, volumes, storage, service } = comparison;
  const changes: Change[] = [];
  const sources = Object.fromEntries(
    Object.entries(marker.sources).filter(([name]) => volumes.some((volume) => volume.name === name)),
  );
  for (const home of storage.tended) {
    const filling = await fill(comparison, home);
    changes.push(...filling.changes);
    if (home.app === service.app && filling.record !== null) sources[home.name] = filling.record;
  }
  return { changes, sources };
}

/** Returns the volume's API path. */
export function whenReady({ api, world }: Context, { app, name }: Home): Promise<VolumePath> {
  const look = async (): Promise<VolumePath | null> => {
    const volumes = await api.get(volumesPath(app));
    return volumes.some((volume) => volume.name === name && volume.state === 'ready')
      ? volumesPath(app, name)
      : null;
  };
  return poll(look, {
    everyMs: world.pollMs,
    withinMs: READY_MS,
    lateMessage: `The volume "${name}" of "${app}" is not ready`,
    hint: `See \`kith volumes -a ${app}\`, then repeat the command`,
  });
}

async function fill(
  comparison: Comparison,
  home: Home,
): Promise<{ readonly changes: readonly Change[]; readonly record: VolumeRecord | null }> {
  const { context, service, config, options, apps } = comparison;
  const { store, record, live, name } = home;
  if (store === null) return { changes: [], record };
  if (store.lacksSeed && (live === null || (home.app === service.app && config[COPYING_VAR] === name)))
    throw new CliError(
      `${store.key} must be copied to "${home.app}", and Kith does not keep that folder. Nothing was changed`,
      {
        hint: "Run `kith compose:up` in the project's folder, or upload that folder",
      },
    );
  const isWritten =
    store.isWritten ||
    record?.isWritten === true ||
    (live?.mount ?? null) !== null ||
    apps.some(({ shares }) => shares.some(({ volume, read_only }) => volume?.id === live?.id && !read_only));
  const digest = await digestOf(home);
  const isEdited = digest !== null && record !== null && digest !== record.digest;
  const warn = (text: string): void => (options.isRepeated === true ? undefined : context.screen.warn(text));
  const isOwn = home.app === service.app;
  // Only this command has written to a read-only volume, so replacing its files loses nothing.
  const isCopied =
    (store.seed !== null || home.inner.length > 0) &&
    (live === null ||
      (isOwn && config[COPYING_VAR] === name) ||
      options.recopied?.includes(store.source) === true ||
      (isOwn && isEdited && !isWritten && record.digest !== null));
  if (isEdited && !isCopied)
    warn(
      `${store.key} has changed since it was copied to "${home.app}". To replace all files of that volume, add --recopy ${store.key}`,
    );
  for (const { key, at } of options.splitsVolumes === true ? [] : store.inner) {
    if (!home.inner.some((each) => each.at === at))
      warn(`${key} is newer than the volume for ${store.key}, so they do not share their files`);
  }
  const inner = home.inner.map(({ at, home: each }) => ({ at, service: each.service, name: each.name }));
  return {
    changes: [
      ...(live === null ? [creation(comparison, home, isCopied)] : []),
      ...(isCopied ? [copy(comparison, home)] : []),
    ],
    record: {
      key: store.key,
      inner,
      isWritten,
      digest: isCopied || record === null ? digest : record.digest,
    },
  };
}

function creation(comparison: Comparison, { app, name }: Home, isCopied: boolean): Change {
  const { api } = comparison.context;
  const peer = hostOf(comparison);
  const apply = async (): Promise<void> => {
    if (isCopied) await api.patch(`/apps/${app}/config-vars`, { [COPYING_VAR]: name });
    await api.post(volumesPath(app), { name, peer });
  };
  return { text: `create the empty volume ${name} on ${peer}`, apply };
}

function copy({ context, options, plan }: Comparison, home: Home): Change {
  const { api } = context;
  const keepsOwners = plan.services.some(({ settings }) => runsAsLocalUser(settings.user));
  const entries = entriesOf(home, options.copyMiBMax ?? COPY_MIB_DEFAULT, keepsOwners);
  const bytes = entries.reduce((sum, { header }) => sum + (header.size ?? 0), 0);
  const seed = home.store?.seed ?? null;
  const content =
    seed === null
      ? 'folders for the volumes inside it'
      : `a copy of ${shownPath(seed)} (${formatSize(bytes)})`;
  const apply = async (): Promise<void> => {
    const url = `${await whenReady(context, home)}/restore?files=true`;
    await withArchive(entries, createZstdCompress(), (file) =>
      api.upload(url, { source: () => createReadStream(file), bytes: statSync(file).size }, COPY_MS),
    );
    await api.patch(`/apps/${home.app}/config-vars`, { [COPYING_VAR]: null });
  };
  return { text: `fill ${home.name} with ${content}`, apply };
}

/** Inner volumes are left out, except for their folders, which the Engine cannot create in a read-only volume. */
function entriesOf({ store, inner }: Home, mibMax: number, keepsOwners = false): readonly Entry[] {
  const hint = 'Raise the limit with --copy-limit MIB, or use a named volume, which starts empty';
  const skips = (name: string): boolean => inner.some(({ at }) => isWithin(at, name));
  const files = store?.seed == null ? [] : listFolder(store.seed, { mibMax, hint, skips, keepsOwners });
  const folders = inner.flatMap(({ at }) =>
    at.split('/').map((_, end, steps) => steps.slice(0, end + 1).join('/')),
  );
  const missing = [...new Set(['.', ...folders])].filter(
    (name) => !files.some(({ header }) => header.name === name),
  );
  const mtime = new Date(0);
  return [
    ...files,
    ...missing.map((name): Entry => ({ header: { name, type: 'directory', mode: 0o755, mtime } })),
  ];
}

/** Null if the folder is absent, empty, large or unreadable. An empty one is often a disk that is not mounted. */
async function digestOf(home: Home): Promise<string | null> {
  if (home.store?.seed == null) return null;
  try {
    const entries = entriesOf(home, WATCHED_MIB);
    if (entries.every(({ content }) => content === undefined)) return null;
    const digests = await digestEntries(entries);
    return digests.find((digest) => digest === home.record?.digest) ?? digests[0];
  } catch (error) {
    if (error instanceof CliError || (error instanceof Error && 'errno' in error)) return null;
    throw error;
  }
}
