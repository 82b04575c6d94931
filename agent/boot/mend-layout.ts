/*
 * A failing disk, or its repair by fsck, can leave a folder in place of a file, the reverse, or an entry that cannot be
 * read. The start sets such entries aside before anything else reads them. Each part of the agent then has only two cases
 * to handle: its file is missing, or has damaged content.
 */
import { chmodSync, readdirSync, readFileSync, statSync, type Dirent } from 'node:fs';
import { join } from 'node:path';
import type { Logger } from 'pino';
import { makeFolderDurably, replaceFile } from '../../outside/replace.ts';
import { setAside, UNREADABLE_TEXT } from '../lib/files/set-aside.ts';
import { hasCode } from '../lib/files/system-calls.ts';
import { isUnreadable } from '../lib/files/unreadable.ts';
import { mayChangeOwners } from '../lib/processes/capabilities.ts';

/**
 * - `file`: a bad one goes missing. It may be large, so it is not read.
 * - `small`: the same, but it is read.
 * - `record`: its absence means something, so a bad one becomes a file with damaged content.
 * - `data`: a folder of an app, with the app's owners and modes.
 * - `any`: it belongs to the user, and stays as it is.
 * - An object is a folder. The first name that matches an entry counts, with `*` and `?` as in a shell.
 */
type Kind = 'file' | 'small' | 'record' | 'socket' | 'data' | 'any' | Folder;
type Folder = { readonly [name: string]: Kind };

const ID = '????????-????-????-????-????????????';
const FILES: Folder = { '*': 'file' };
const RECORDS: Folder = { '*.new': 'file', '*': 'record' };

const MIRRORS: Folder = {
  'held.json': 'record',
  '*.new': 'file',
  counts: RECORDS,
  folders: RECORDS,
  held: { '*': { files: 'data', stage: {}, batches: FILES, index: { 'index.db*': 'file' } } },
  sources: { '*': { 'index.db*': 'file' } },
};

const VOLUMES: Folder = {
  '.ages.json': 'small',
  '.sizes.json': 'small',
  '.arrived': {},
  '.damaged': FILES,
  '.kept': {},
  '.mirrors': MIRRORS,
  '.partial': {},
  '.still': {},
  '.trash': {},
  '.unclear': {},
  '.unfinished': {},
  [`${ID}.${'?'.repeat(16)}`]: 'data',
};

const REPOSITORY: Folder = {
  HEAD: 'small',
  config: 'small',
  info: FILES,
  objects: { info: {}, pack: FILES, '??': FILES },
  refs: { heads: {}, tags: {} },
};

/** See docs/internals/formats.md#the-data-directory. */
const LAYOUT: Folder = {
  'config.json': 'any',
  'kith.json': 'any',
  'fresh-start': 'record',
  'join-grant': 'record',
  key: 'record',
  'keys.json': 'record',
  'restored.json': 'record',
  '.probe': 'file',
  arriving: 'small',
  'key-origin': 'small',
  runtime: 'small',
  'self-test-image': 'small',
  token: 'small',
  '*.json': 'small',
  '*.json.gz': 'file',
  '*.log': 'file',
  '*.new': 'file',
  '*.sock': 'socket',
  'backup-folders': RECORDS,
  backups: {},
  blobs: FILES,
  'build-cache': { '.sum-*': 'file', '.layers': {}, '.work': { bin: {} }, [ID]: 'data' },
  'compile-cache': {},
  docker: {
    doors: {},
    files: {},
    hosts: FILES,
    launch: {},
    '*.json': 'small',
    '*.new': 'file',
    'network-range': 'small',
    'passes-bridges': 'file',
    positions: { '*': 'small' },
    tried: 'small',
    '*.sock': 'socket',
  },
  endings: FILES,
  git: { config: 'small', hooks: FILES, incoming: {}, '*.git': REPOSITORY },
  history: { '*': { 'kith-history-*': 'file', '.kith-backups': 'file' } },
  installs: {},
  keeper: { dynos: {}, '*.sock': 'socket' },
  keeping: RECORDS,
  leases: FILES,
  logs: { '.spool': {}, [ID]: FILES },
  network: { 'undo.json': 'small', '*.log': 'file', '*.sock': 'socket' },
  restic: { cache: {}, notes: {}, tmp: {} },
  router: { 'stop-*.json': 'record', '*.pem': 'small', '*.new': 'file', '*.sock': 'socket' },
  sending: {},
  'site-files': { blobs: 'small', '*.draft': 'file', '*.frames': 'file', '*.list': 'file' },
  'site-logs': { '*': FILES },
  slugs: { '.sum-*': 'file', '*': 'data' },
  snapshots: { '*': FILES },
  spare: { records: RECORDS, '*': 'small' },
  // LevelDB's own files have their own check.
  store: { LOCK: 'file', 'LOG*': 'file', INCOMPLETE: 'record', PARTIAL: 'record', lost: {} },
  unproven: FILES,
  unsearched: FILES,
  versions: { 'choice.json': 'small' },
  volumes: VOLUMES,
};

/** A read error may pass, and a host without these would look as if it had lost its data. */
const IRREPLACEABLE = ['store', 'volumes', 'backups', 'keeping'];

/** Never fails: an entry that cannot be moved is left to the part that reads it. */
export async function mendLayout(dataDir: string, log: Logger): Promise<void> {
  const checksModes = !mayChangeOwners();
  const mendFolder = async (folder: string, entries: readonly Dirent[], layout: Folder): Promise<void> => {
    const kinds = Object.entries(layout).map(([name, kind]) => ({ pattern: patternOf(name), kind }));
    for (const entry of entries) {
      const kind = kinds.find(({ pattern }) => pattern.test(entry.name))?.kind ?? 'any';
      if (kind === 'any') continue;
      const [name, path] = [join(folder, entry.name), join(dataDir, folder, entry.name)];
      try {
        const found = examine(path, entry, kind, checksModes);
        if (typeof found !== 'string') {
          if (typeof kind === 'object') await mendFolder(name, found, kind);
        } else if (found === WRONG_KIND || !IRREPLACEABLE.includes(name)) {
          const keptAt = await replaceBad(dataDir, name, kind);
          log.warn({ path, found, keptAt }, 'set a damaged file aside');
        }
      } catch (err) {
        log.warn({ path, err }, 'cannot check or mend a file');
      }
    }
  };
  await mendFolder('', readdirSync(dataDir, { withFileTypes: true }), LAYOUT);
}

const WRONG_KIND = 'another kind of file';

/** Returns what is wrong with an entry, or else the entries inside it that have a layout. */
function examine(path: string, entry: Dirent, kind: Kind, checksModes: boolean): string | readonly Dirent[] {
  const wantsFolder = typeof kind === 'object' || kind === 'data';
  try {
    const isLink = entry.isSymbolicLink();
    const target = isLink ? statSync(path) : entry;
    if (target.isDirectory() !== wantsFolder) return WRONG_KIND;
    if (kind === 'socket' || kind === 'data') return [];
    // A link to /dev/null is somebody's wish. A pipe would block its reader.
    if (!wantsFolder && !target.isFile()) return isLink ? [] : WRONG_KIND;
    if (checksModes) restoreRights(path, wantsFolder ? 0o700 : 0o600);
    if (wantsFolder) return readdirSync(path, { withFileTypes: true });
    if (kind !== 'file') readFileSync(path);
    return [];
  } catch (error) {
    // A link may lead to a disk that is not mounted yet, or to a lease in memory from before the boot.
    if (hasCode(error, ['ENOENT'])) return [];
    if (isUnreadable(error) || hasCode(error, ['ELOOP'])) return String(error);
    throw error;
  }
}

/** The files of another user stay, and `explainDenied` names them. */
function restoreRights(path: string, rights: number): void {
  const { uid, mode } = statSync(path);
  if (uid === process.getuid?.() && (mode & rights) !== rights) chmodSync(path, (mode & 0o7777) | rights);
}

async function replaceBad(dataDir: string, name: string, kind: Kind): Promise<string> {
  const keptAt = await setAside(dataDir, name, kind === 'record' ? 'damaged' : 'missing');
  if (name === 'router') {
    // It may have held a stop order.
    await makeFolderDurably(join(dataDir, name));
    await replaceFile(join(dataDir, name, 'stop-lost.json'), UNREADABLE_TEXT);
  }
  return keptAt;
}

function patternOf(name: string): RegExp {
  return new RegExp(`^${name.replaceAll('.', '\\.').replaceAll('?', '.').replaceAll('*', '.*')}$`);
}
