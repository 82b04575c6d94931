import type { IncomingMessage } from 'node:http';
import { pipeline, type Readable } from 'node:stream';
import type { Container } from 'dockerode';
import { extract, pack } from 'tar-stream';
import { unkeptData } from '../../../../src/dynos/containers/image-defaults.ts';
import { DamagedContainer } from '../../../../src/dynos/containers/damaged-container.ts';
import type { LeftFiles, VolumeMount } from '../../../../src/interfaces/runtime.ts';
import { isWithin } from '../../../../src/lib/limits/mount-paths.ts';
import {
  folderOfPath,
  isSkippedPath,
  nameOfPath,
  pathIn,
  type FileScan,
} from '../../../../src/lib/reports/unkept-data.ts';
import { inspectContainer, statusOf, within } from '../../../lib/docker/engine.ts';
import { shortId } from '../../../lib/docker/docker.ts';
import type { Tasks } from '../../../lib/waiting/tasks.ts';
import { parseScan, SCAN_BYTES_MAX, SCAN_MS_MAX, scanArgs } from '../lib/scan-files.ts';
import { runIn, type EnteredDyno } from './exec.ts';

const ASK_MS_MAX = 60_000;
/** The Engine writes this file when it creates a container. */
const START_FILE = '/.dockerenv';
const HEADER = 'SQLite format 3\0';
export const HEADERS_MAX = 20;
export const DATABASE_NAME = /\.(db|sqlite3?)(-wal|-journal)?$/;
/** The kinds of a change. https://docs.docker.com/reference/api/engine/latest/#tag/Container/operation/ContainerChanges */
const ADDED = 1;
export const DELETED = 2;

export type Change = { readonly Path: string; readonly Kind: number };

export async function scanContainerFiles(dyno: EnteredDyno, tasks: Tasks): Promise<FileScan> {
  const scan = await scanInside(dyno, tasks);
  if (dyno.isSlug && scan !== null) return scan;
  const { Config, Created } = await inspectContainer(dyno.container, ASK_MS_MAX);
  return {
    ...(scan ?? (await scanChanges(dyno.container, Date.parse(Created)))),
    declared: unkeptData({ Volumes: Config.Volumes ?? {} }, []),
  };
}

/**
 * The Engine also answers 404 if the source of one of the container's mounts is missing, such as a hosts file that is
 * deleted just then. So a path counts as absent only if the Engine can read the root, and then still lacks the path.
 */
export function leftContainerFiles(container: Container): LeftFiles {
  const open: LeftFiles = async (path, kind) => {
    // A damaged container can show a part of its files, but the Engine then cannot describe it.
    await inspectContainer(container, ASK_MS_MAX);
    const read = (): Promise<Readable | null> => archiveOf(container, kind === 'folder' ? `${path}/.` : path);
    const archive = await read();
    if (archive !== null) return archive;
    const root = container.infoArchive({ path: '/' }) as Promise<IncomingMessage>;
    (await within(ASK_MS_MAX, 'a request about a file', root)).resume();
    return await read();
  };
  return (path, kind) =>
    open(path, kind).catch((cause: unknown) => {
      // A 404 may only mean that the source of a mount is missing for a moment.
      throw statusOf(cause) === 500 ? new DamagedContainer(shortId(container.id), path, cause) : cause;
    });
}

/**
 * Replaces files of a container that has not started with links into its volumes. The Engine also writes into mounts,
 * as root. A link inside a mount would erase a real database, and one above a mount would erase all of its files.
 */
export async function placeLinks(
  container: Container,
  volumes: readonly VolumeMount[],
  hostFolders: readonly string[],
): Promise<void> {
  if (volumes.every(({ links = [] }) => links.length === 0)) return;
  const known = new Map([['/', '/']]);
  const mounts: string[] = [];
  for (const path of [...volumes.map((each) => each.path), ...hostFolders])
    mounts.push(await realPathOf(container, path, known));
  const tar = pack();
  const placed: string[] = [];
  for (const { path, links = [] } of volumes) {
    for (const link of links) {
      const place = pathIn(await realPathOf(container, folderOfPath(link), known), nameOfPath(link));
      if (mounts.some((mount) => isWithin(mount, place) || isWithin(place, mount))) continue;
      // The Engine would follow an earlier link into its volume.
      if (placed.some((earlier) => place.startsWith(`${earlier}/`))) continue;
      placed.push(place);
      tar.entry({ type: 'symlink', name: place.slice(1), linkname: pathIn(path, nameOfPath(link)) });
    }
  }
  tar.finalize();
  const content = Buffer.concat((await Array.fromAsync(tar)) as Buffer[]);
  await within(ASK_MS_MAX, 'a request to copy files', container.putArchive(content, { path: '/' }));
}

/** The Engine resolves a link only at the end of a path. `known` has the results so far. */
export async function realPathOf(
  container: Container,
  path: string,
  known: Map<string, string>,
): Promise<string> {
  const earlier = known.get(path);
  if (earlier !== undefined) return earlier;
  let real = pathIn(await realPathOf(container, folderOfPath(path), known), nameOfPath(path));
  try {
    const asked = container.infoArchive({ path: real }) as Promise<IncomingMessage>;
    const { headers } = (await within(ASK_MS_MAX, 'a request about a file', asked)).resume();
    const json = Buffer.from(String(headers['x-docker-container-path-stat']), 'base64').toString();
    real = (JSON.parse(json) as { readonly linkTarget?: string }).linkTarget || real;
  } catch (error) {
    if (statusOf(error) !== 404) throw error;
  }
  known.set(path, real);
  return real;
}

/** Null if the image lacks a shell or the script's programs. */
async function scanInside(dyno: EnteredDyno, tasks: Tasks): Promise<FileScan | null> {
  const root = dyno.isSlug ? '/app' : '/';
  const Cmd = ['/bin/sh', ...scanArgs(START_FILE, dyno.isSlug ? 'fine' : 'coarse')];
  const program = { Cmd, Env: [], WorkingDir: root };
  const { stdio, ended } = await runIn(dyno, program, { isTty: false, isSplit: false }, tasks);
  try {
    stdio.end();
    const output = await within(SCAN_MS_MAX, 'a search for databases', firstBytes(stdio, SCAN_BYTES_MAX));
    const { status } = await within(SCAN_MS_MAX, 'a search for databases', ended);
    if (status === 126 || status === 127) return null;
    if (status !== 0) throw new Error(`The search for databases exited with status ${status}`);
    return parseScan(output.toString(), root);
  } finally {
    stdio.destroy();
  }
}

/** The Engine compares all files for this list, so it serves only images without a shell, which are small. */
async function scanChanges(container: Container, createdAt: number): Promise<FileScan> {
  const changes = (await within(ASK_MS_MAX, 'a request for changes', container.changes())) as Change[] | null;
  const kept = (changes ?? []).filter(({ Path, Kind }) => Kind !== DELETED && !isSkippedPath(Path));
  const folders = new Set(kept.map(({ Path }) => folderOfPath(Path)));
  const files = kept.map(({ Path }) => Path).filter((path) => !folders.has(path));
  const likely = new Set([...files.filter((path) => DATABASE_NAME.test(path)), ...files]);
  const open: LeftFiles = (path) => archiveOf(container, path);
  const databases = await writtenDatabases(open, likely.values().take(HEADERS_MAX), createdAt);
  // The list does not show what else a folder of the image holds.
  const isNew = (folder: string): boolean => kept.some(({ Path, Kind }) => Path === folder && Kind === ADDED);
  return { databases, code: databases.map(folderOfPath).filter((folder) => !isNew(folder)), declared: [] };
}

/** Those of the paths, or of their databases if they are journals, that were written after `createdAt`. */
export async function writtenDatabases(
  open: LeftFiles,
  paths: Iterable<string>,
  createdAt: number,
): Promise<readonly string[]> {
  const databases = new Set<string>();
  for (const path of paths) {
    const main = path.replace(/-(wal|journal)$/, '');
    if (databases.has(main)) continue;
    const file = await startOf(await open(path, 'file'));
    // Opening a file for writing already counts as a change. An archive has whole seconds.
    if (file === null || file.writtenAt < createdAt - 1_000) continue;
    if ((main === path ? file : await startOf(await open(main, 'file')))?.header === HEADER)
      databases.add(main);
  }
  return [...databases];
}

/** Null unless the archive has a regular file with content. */
async function startOf(
  archive: Readable | null,
): Promise<{ readonly header: string; readonly writtenAt: number } | null> {
  if (archive === null) return null;
  const read = async (): ReturnType<typeof startOf> => {
    for await (const entry of pipeline(archive, extract(), () => {})) {
      const { type, size, mtime } = entry.header;
      if (type !== 'file' || size === 0) return null;
      const header = (await firstBytes(entry, HEADER.length)).toString('latin1');
      return { header, writtenAt: mtime.getTime() };
    }
    return null;
  };
  try {
    return await within(ASK_MS_MAX, 'a request to copy files', read());
  } finally {
    archive.destroy();
  }
}

async function firstBytes(stream: AsyncIterable<unknown>, bytesMax: number): Promise<Buffer> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of stream as AsyncIterable<Buffer>) {
    chunks.push(chunk);
    bytes += chunk.length;
    if (bytes >= bytesMax) break;
  }
  return Buffer.concat(chunks).subarray(0, bytesMax);
}

async function archiveOf(container: Container, path: string): Promise<Readable | null> {
  try {
    return (await within(ASK_MS_MAX, 'a request to copy files', container.getArchive({ path }))) as Readable;
  } catch (error) {
    if (statusOf(error) === 404) return null;
    throw error;
  }
}
