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
import type { ExportFolder } from './export-folder.ts';
import type { ExportImages } from './export-images.ts';
import { gzipped, ZLIB_CHUNKS } from './image-folder.ts';
import type { AppDatabase, ExportedApp } from './read-app.ts';
import { formatSize } from '../../../../src/lib/text/format-size.ts';

export type SavedDatabase = Pick<AppDatabase, 'kind' | 'vars'> & {
  readonly service: string;
  readonly image: string;
  readonly file: string;
  readonly password: string;
};

/** A file that a process type mounts at `path`. */
export type SavedFile = { readonly type: string; readonly file: string; readonly path: string };

type Parts = Pick<Context, 'api' | 'screen'> & { readonly app: ExportedApp; readonly folder: ExportFolder };

const SCRIPTS = join(import.meta.dirname, '../../../../services/export');
const HEADER_BYTES = 1_024;

export async function saveDatabases(parts: Parts, images: ExportImages): Promise<readonly SavedDatabase[]> {
  const { api, app, folder } = parts;
  const saved: SavedDatabase[] = [];
  for (const { kind, addon, vars } of app.databases) {
    const number = saved.filter((other) => other.kind === kind).length + 1;
    const service = `addon-${kind}${number === 1 ? '' : `-${number}`}`;
    const file = `databases/${service}.${kind === 'redis' ? 'resp' : 'dump'}`;
    await save(parts, addon.name, file, () =>
      api.stream(dumpPath(addon), { timeoutMs: DUMP_MS }).then(failOnStall),
    );
    if (number === 1) await saveScript(folder, kind);
    const head = await buffer(createReadStream(folder.path(file), { end: HEADER_BYTES }));
    const image = await (kind === 'redis' ? images.withRedis() : images.withPostgresql(dumperMajor(head)));
    saved.push({ kind, vars, service, image, file, password: randomBytes(24).toString('hex') });
  }
  return saved;
}

export async function saveVolumes(parts: Parts): Promise<void> {
  const { api, app, folder } = parts;
  for (const { apiPath, name } of app.volumes) {
    await save(parts, name, `volumes/${posix.basename(name)}.tar.gz`, async () => {
      const archive = await api.stream(`${apiPath}/backup`, { timeoutMs: COPY_MS });
      return gzipped(failOnStall(archive).compose(createZstdDecompress(ZLIB_CHUNKS)));
    });
  }
  if (app.volumes.length > 0) await saveScript(folder, 'volumes');
}

export async function saveFiles({ api, app, folder }: Parts): Promise<readonly SavedFile[]> {
  const saved: SavedFile[] = [];
  for (const { type } of app.containers.filter(({ files }) => files.length > 0)) {
    const files = await api.get(`/kith/apps/${app.id}/containers/${type}/files`);
    for (const [path, { content, mode, uid, gid }] of Object.entries(files)) {
      const file = `files/${saved.length + 1}-${posix.basename(path).replaceAll(/[^\w.-]/g, '_')}`;
      await folder.write(file, Buffer.from(content, 'base64'));
      // Only root could give the file its owner, so everyone gets the owner's rights. The folder stays private.
      await chmod(folder.path(file), uid === 0 && gid === 0 ? mode : mode | (((mode >> 6) & 0o5) * 0o11));
      saved.push({ type, file, path });
    }
  }
  return saved;
}

/**
 * The version of the `pg_dump` that wrote an archive. Older programs cannot restore it.
 * @see WriteHead in PostgreSQL's src/bin/pg_dump/pg_backup_archiver.c
 */
export function dumperMajor(head: Buffer): number {
  const intBytes = 1 + head.readUInt8(8);
  // Format 1.15 shortened the compression field. Seven numbers for the date follow it.
  let at = 11 + (head.readUInt8(6) >= 15 ? 1 : intBytes) + 7 * intBytes;
  // Skips the database's name and the server's version.
  for (let texts = 0; texts < 2; texts += 1) at += intBytes + head.readUInt32LE(at + 1);
  return Number.parseInt(head.toString('latin1', at + intBytes));
}

async function save(
  { screen, folder }: Parts,
  name: string,
  file: string,
  open: () => Promise<AsyncIterable<Uint8Array>>,
): Promise<void> {
  const before = folder.bytes;
  try {
    await screen.progress(
      `Saving ${screen.paintErr.cyan(name)}`,
      async () => folder.write(file, await open()),
      () => `done, ${formatSize(folder.bytes - before)}`,
    );
  } catch (cause) {
    if (!(cause instanceof ApiError)) throw cause;
    const hint = [cause.hint ?? [], `To export the rest, add --skip ${name}`].flat().join('. ');
    throw new CliError(cause.message, { hint, exit: cause.exit, cause });
  }
}

function saveScript(folder: ExportFolder, name: string): Promise<void> {
  return folder.write(`scripts/${name}`, createReadStream(join(SCRIPTS, name)));
}
