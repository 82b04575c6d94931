import { randomBytes } from 'node:crypto';
import { createReadStream } from 'node:fs';
import { chmod } from 'node:fs/promises';
import { join, posix } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { createZstdDecompress } from 'node:zlib';
import { failOnStall } from '../../api/stall.ts';
import { DUMP_MS, dumpPath } from '../../data/databases/databases.ts';
import { ApiError, CliError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';
import { COPY_MS } from '../../data/volumes.ts';
import { ENGINES } from '../../../../src/lib/databases/engines.ts';
import { SERVERS } from './database-servers.ts';
import type { ExportFolder } from './export-folder.ts';
import type { ExportImages } from './export-images.ts';
import { gzipped, ZLIB_CHUNKS } from './image-folder.ts';
import type { AppDatabase, AppVolume, ExportedApp } from './read-app.ts';
import { formatSize } from '../../../../src/lib/text/format-size.ts';

export type SavedDatabase = Pick<AppDatabase, 'kind'> & {
  /** The add-on's id. */
  readonly id: string;
  readonly service: string;
  readonly image: string;
  readonly file: string;
  readonly password: string;
};

/** A file that a process type mounts at `path`. */
export type SavedFile = { readonly type: string; readonly file: string; readonly path: string };

type Parts = Pick<Context, 'api' | 'screen'> & { readonly folder: ExportFolder };

const SCRIPTS = join(import.meta.dirname, '../../../../services/export');
const HEADER_BYTES = 1_024;

/** Dumps each add-on once, even if several apps use it. */
export async function saveDatabases(
  { api, screen, folder }: Parts,
  users: readonly { readonly app: ExportedApp; readonly images: ExportImages }[],
): Promise<readonly SavedDatabase[]> {
  const saved: SavedDatabase[] = [];
  for (const { app, images } of users)
    for (const { kind, addon } of app.databases) {
      if (saved.some(({ id }) => id === addon.id)) continue;
      const number = saved.filter((other) => other.kind === kind).length + 1;
      const service = `addon-${kind}${number === 1 ? '' : `-${number}`}`;
      const file = `databases/${service}.${ENGINES[kind].dumpEnding}`;
      await showSaving({ screen, folder }, [addon.name], async () => {
        const dump = await api.stream(dumpPath(addon), { timeoutMs: DUMP_MS }).catch(offerSkip(addon.name));
        await folder.write(file, failOnStall(dump));
      });
      if (number === 1) await saveScript(folder, kind);
      const head = await buffer(createReadStream(folder.path(file), { end: HEADER_BYTES }));
      const image = await SERVERS[kind].image(images, head);
      saved.push({ id: addon.id, kind, service, image, file, password: randomBytes(24).toString('hex') });
    }
  return saved;
}

/** Asks for all volumes at once, so that a program and its database stop together, and only once. */
export async function saveVolumes(
  { api, screen, folder }: Parts,
  volumes: readonly AppVolume[],
): Promise<void> {
  if (volumes.length === 0) return;
  const failed = new AbortController();
  async function save({ apiPath, name }: AppVolume): Promise<void> {
    const limits = { timeoutMs: COPY_MS, signal: failed.signal };
    const archive = await api.stream(`${apiPath}/backup`, limits).catch(offerSkip(name));
    const tar = failOnStall(archive).compose(createZstdDecompress(ZLIB_CHUNKS));
    await folder.write(`volumes/${posix.basename(name)}.tar.gz`, gzipped(tar));
  }
  await showSaving(
    { screen, folder },
    volumes.map(({ name }) => name),
    async () => {
      // All writes end before the folder is deleted.
      await Promise.all(volumes.map((volume) => save(volume).catch((error: unknown) => failed.abort(error))));
      failed.signal.throwIfAborted();
    },
  );
  await saveScript(folder, 'volumes');
}

export async function saveFiles(
  folder: ExportFolder,
  app: ExportedApp,
  suffix: string,
): Promise<readonly SavedFile[]> {
  const saved: SavedFile[] = [];
  for (const { type, path, content, mode, uid, gid } of app.files) {
    const file = `files/${saved.length + 1}${suffix}-${posix.basename(path).replaceAll(/[^\w.-]/g, '_')}`;
    await folder.write(file, content);
    // Only root could give the file its owner, so everyone gets the owner's rights. The folder stays private.
    await chmod(folder.path(file), uid === 0 && gid === 0 ? mode : mode | (((mode >> 6) & 0o5) * 0o11));
    saved.push({ type, file, path });
  }
  return saved;
}

/** Adds to a refusal how to export without the thing that `name` stands for. */
export function offerSkip(name: string): (cause: unknown) => never {
  return (cause) => {
    if (!(cause instanceof ApiError)) throw cause;
    const hint = [cause.hint ?? [], `To export the rest, add --skip ${name}`].flat().join('. ');
    throw new CliError(cause.message, { hint, exit: cause.exit, cause });
  };
}

function showSaving(
  { screen, folder }: Omit<Parts, 'api'>,
  names: readonly string[],
  work: () => Promise<void>,
): Promise<void> {
  const before = folder.bytes;
  return screen.progress(
    `Saving ${names.map((name) => screen.paintErr.cyan(name)).join(', ')}`,
    work,
    () => `done, ${formatSize(folder.bytes - before)}`,
  );
}

function saveScript(folder: ExportFolder, name: string): Promise<void> {
  return folder.write(`scripts/${name}`, createReadStream(join(SCRIPTS, name)));
}
