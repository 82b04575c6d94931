/* Looks for data in a container that has exited, where no script can run any more. */
import { readFile } from 'node:fs/promises';
import { posix } from 'node:path';
import { pipeline, type Readable } from 'node:stream';
import type { Container, ContainerInspectInfo } from 'dockerode';
import { extract } from 'tar-stream';
import { run } from '../../../../outside/run.ts';
import { unkeptData } from '../../../../src/dynos/containers/image-defaults.ts';
import type { LeftFiles } from '../../../../src/interfaces/runtime.ts';
import {
  folderOfPath,
  isSkippedPath,
  TRASHED_BYTES_MAX,
  type FileScan,
} from '../../../../src/lib/reports/unkept-data.ts';
import { TAR_ENV } from '../../../lib/archives/folder-tar.ts';
import { inspectContainer, within } from '../../../lib/docker/engine.ts';
import { SCAN_MS_MAX } from '../lib/scan-files.ts';
import {
  type Change,
  DATABASE_NAME,
  DELETED,
  HEADERS_MAX,
  leftContainerFiles,
  writtenDatabases,
} from './own-files.ts';
import { unlessLate } from '../../../lib/waiting/unless-late.ts';

const ASK_MS_MAX = 120_000;
const LIST_BYTES_MAX = 16 * 2 ** 20;
const NAMED_MAX = 200;
/** A database consists of pages of at least this size. */
const PAGE_BYTES = 512;
const PLACEHOLDER = /\/\.(keep|gitkeep|gitignore)$/;

/** The changed files, with their bytes where known. */
type Changed = ReadonlyMap<string, number | null>;

export async function scanLeftContainer(container: Container, known: readonly string[]): Promise<FileScan> {
  const info = await inspectContainer(container, ASK_MS_MAX);
  const changed = (await fromLayer(container, info).catch(() => null)) ?? (await fromEngine(container));
  const paths = [...changed.keys()].filter((path) => !isSkippedPath(path));
  const named = paths.filter((path) => DATABASE_NAME.test(path) || /-(wal|journal)$/.test(path));
  const paged = paths.filter(
    (path) => changed.get(path) !== 0 && (changed.get(path) ?? 0) % PAGE_BYTES === 0,
  );
  const likely = new Set([...known, ...named.slice(0, NAMED_MAX), ...paged.slice(0, HEADERS_MAX)]);
  const open = leftContainerFiles(container);
  const databases = await writtenDatabases(open, likely, Date.parse(info.Created));
  const code: string[] = [];
  for (const folder of new Set(databases.map(folderOfPath)))
    if (folder === '/' || (await hasCode(open, folder, changed))) code.push(folder);
  const declared = unkeptData({ Volumes: info.Config.Volumes ?? {} }, []);
  return { databases, code, declared, isCut: named.length > NAMED_MAX };
}

/** Takes milliseconds, but needs an overlay file system on this host, and the right to read the Engine's folders. */
async function fromLayer(container: Container, info: ContainerInspectInfo): Promise<Changed | null> {
  const { GraphDriver } = info as {
    readonly GraphDriver?: { readonly Data?: { readonly UpperDir?: string } };
  };
  const layer = GraphDriver?.Data?.UpperDir ?? (await mountedLayer(container, info.Id));
  if (layer === undefined) return null;
  const output = await run('find', [layer, '-xdev', '-type', 'f', '-printf', '%s /%P\\0'], {
    env: TAR_ENV,
    withinMs: SCAN_MS_MAX,
    bytesMax: LIST_BYTES_MAX,
  });
  return new Map(output.matchAll(/(\d+) ([^\0]+)\0/g).map(([, bytes, path = '']) => [path, Number(bytes)]));
}

/** With containerd's store, the Engine does not name the layer. It mounts the container while it sends an archive. */
async function mountedLayer(container: Container, id: string): Promise<string | undefined> {
  const asked = container.getArchive({ path: '/' });
  const archive = (await within(ASK_MS_MAX, 'a request to copy files', asked)) as Readable;
  try {
    const mounts = (await readFile('/proc/self/mountinfo', 'utf8')).split('\n');
    const own = mounts.find((line) => line.split(' ')[4]?.endsWith(`/${id}`));
    return /[ ,]upperdir=(\/[^,\\ ]+)(?:,|$)/.exec(own ?? '')?.[1];
  } finally {
    archive.destroy();
  }
}

/** The Engine compares all files with those of the image, which takes seconds. */
async function fromEngine(container: Container): Promise<Changed> {
  const changes = (await within(ASK_MS_MAX, 'a request for changes', container.changes())) as Change[] | null;
  const paths = (changes ?? []).flatMap(({ Path, Kind }) => (Kind === DELETED ? [] : Path));
  const folders = new Set(paths.map(folderOfPath));
  return new Map(paths.flatMap((path) => (folders.has(path) ? [] : [[path, null] as const])));
}

/**
 * Whether a link or a file from the build turns up in or below the folder. A folder too large to read counts as
 * data, so that the trash either takes all of it or says what it lacks.
 */
async function hasCode(open: LeftFiles, folder: string, changed: Changed): Promise<boolean> {
  const archive = await open(folder, 'folder');
  if (archive === null) return true;
  const read = async (): Promise<boolean> => {
    let bytes = 0;
    for await (const entry of pipeline(archive, extract(), () => {})) {
      const { type, name, size } = entry.resume().header;
      const path = posix.join(folder, name);
      if (type === 'directory' || PLACEHOLDER.test(path) || path.endsWith('-shm')) continue;
      // A database from the build may have all of its changes in a journal.
      if (type === 'symlink' || (type === 'file' && !changed.has(path) && !changed.has(`${path}-wal`)))
        return true;
      bytes += size;
      if (bytes > TRASHED_BYTES_MAX) break;
    }
    return false;
  };
  try {
    return (await unlessLate(read(), SCAN_MS_MAX)) === true;
  } finally {
    archive.destroy();
  }
}
