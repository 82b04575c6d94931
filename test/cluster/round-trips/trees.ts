/* Seeded trees of files. Paths are Latin-1 strings with one character for each byte, so that any name fits. */
import { execFileSync } from 'node:child_process';
import { hash } from 'node:crypto';
import * as fs from 'node:fs';
import { dirname, join } from 'node:path';
import type { Random } from '../../sim/random.ts';

const MIB = 1024 ** 2;
const asBytes = (text: string) => Buffer.from(text).toString('latin1');
const ODD_NAMES = [
  'caf\xe9',
  '\xff\xfe',
  ...['soft\u2028break', 'two\nlines', 'tab\tand\r', '-rf', '*', 'a[b]?', 'back\\slash', `"it's"`].map(
    asBytes,
  ),
  ...['caf\u00e9', 'cafe\u0301', '\ufffd', '🦀', 'Twin', 'twin', ' edge. ', '12:30', '$HOME', '!#%41'].map(
    asBytes,
  ),
  'n'.repeat(255),
];
const FILE_MODES = [0o644, 0o600, 0o755, 0o444, 0o664];
const FOLDER_MODES = [0o755, 0o700, 0o775];

export const GIT = 'project/.git';
/** `notes.py` keeps this database open. Tests compare its rows, not its bytes. */
export const NOTES = 'notes.db';

export type Tree = Record<string, Entry>;
type Entry = {
  type: 'file' | 'folder' | 'link';
  mode?: string;
  content?: string;
  modified?: number;
  isSparse?: boolean;
  /** All names of the file. */
  names?: string[];
};

export function at(top: string, path: string): Buffer {
  return Buffer.from(join(top, path), 'latin1');
}

export function readTree(top: string): Tree {
  const tree: Tree = {};
  const names = new Map<number, string[]>();
  const visit = (folder: string): void => {
    for (const name of fs.readdirSync(at(top, folder), 'latin1').sort()) {
      const path = join(folder, name);
      if (path.startsWith(NOTES)) continue;
      const stats = fs.lstatSync(at(top, path));
      const mode = (stats.mode & 0o777).toString(8);
      if (stats.isSymbolicLink()) {
        tree[path] = { type: 'link', content: fs.readlinkSync(at(top, path), 'latin1') };
      } else if (stats.isDirectory()) {
        tree[path] = { type: 'folder', mode };
        visit(path);
      } else {
        names
          .set(stats.ino, names.get(stats.ino) ?? [])
          .get(stats.ino)
          ?.push(path);
        tree[path] = {
          type: 'file',
          mode,
          content: hash('sha1', fs.readFileSync(at(top, path))),
          modified: Math.floor(stats.mtimeMs / 1_000),
          isSparse: stats.size >= MIB && stats.blocks * 512 < stats.size / 2,
          names: names.get(stats.ino) ?? [],
        };
      }
    }
  };
  visit('');
  return tree;
}

/** Every tree has each odd name and each kind of entry. The seed chooses which goes with which, and where. */
export function plantTree(top: string, random: Random): void {
  const folders = ['', 'album'];
  const files: string[] = [];
  fs.mkdirSync(at(top, 'album'));
  const kinds = {
    folder: (path: string) => {
      fs.mkdirSync(at(top, path));
      fs.chmodSync(at(top, path), random.pick(FOLDER_MODES)!);
      folders.push(path);
    },
    file: (path: string) => {
      writeFile(at(top, path), random);
      files.push(path);
    },
    sparse: (path: string) => {
      writeSparse(at(top, path), random);
      files.push(path);
    },
    hardLink: (path: string) => fs.linkSync(at(top, random.pick(files)!), at(top, path)),
    softLink: (path: string) =>
      fs.symlinkSync(random.pick(['album', '../nowhere', '/etc/hostname', 'ünï\ncode'])!, at(top, path)),
  };
  kinds.file('album/cover');
  const turns = [
    kinds.folder,
    kinds.file,
    kinds.hardLink,
    kinds.softLink,
    kinds.file,
    kinds.sparse,
    kinds.hardLink,
  ];
  const names = ODD_NAMES.map((name) => ({ name, rank: random.unit() })).sort((a, b) => a.rank - b.rank);
  for (const [turn, { name }] of names.entries())
    turns[turn % turns.length]!(join(random.pick(folders)!, name));
  fs.mkdirSync(join(top, dirname(GIT)));
  git(top, 'init', '--quiet', '--template=');
  commit(top, random);
}

/** Deletes, edits and adds entries, and commits to the repository. */
export function changeTree(top: string, random: Random): void {
  for (const [path, { type, names = [] }] of Object.entries(readTree(top))) {
    const isGone = fs.lstatSync(at(top, path), { throwIfNoEntry: false }) === undefined;
    if (isGone || path.startsWith(dirname(GIT)) || path === 'album') continue;
    if (random.chance(type === 'folder' ? 0.15 : 0.3)) fs.rmSync(at(top, path), { recursive: true });
    else if (type === 'folder') writeFile(at(top, join(path, `new-${random.int(0, 1e9)}`)), random);
    else if (names.length === 1 && random.chance(0.3)) writeFile(at(top, path), random);
  }
  writeFile(at(top, 'album/cover'), random);
  commit(top, random);
  // A loose branch file from the backup would now hide the packed one, which is newer.
  git(top, 'pack-refs', '--all');
}

export function emptyTree(top: string): void {
  for (const name of fs.readdirSync(top, 'latin1')) fs.rmSync(at(top, name), { recursive: true });
}

function writeFile(path: Buffer, random: Random): void {
  fs.rmSync(path, { force: true });
  fs.writeFileSync(path, noise(random, random.pick([0, 1, 5_000, 300_000])!));
  fs.chmodSync(path, random.pick(FILE_MODES)!);
  fs.utimesSync(path, 0, random.int(1e9, 1.7e9));
}

function writeSparse(path: Buffer, random: Random): void {
  const bytes = random.int(4 * MIB, 12 * MIB);
  const file = fs.openSync(path, 'w');
  fs.ftruncateSync(file, bytes);
  for (const offset of [0, random.int(0, bytes - 5_000), bytes - 5_000])
    if (random.chance(0.5)) fs.writeSync(file, noise(random, 5_000), 0, 5_000, offset);
  fs.closeSync(file);
}

function noise(random: Random, bytes: number): Buffer {
  return hash('shake256', String(random.unit()), { outputEncoding: 'buffer', outputLength: bytes });
}

function commit(top: string, random: Random): void {
  fs.writeFileSync(join(top, dirname(GIT), 'README'), noise(random, 100));
  git(top, 'add', '.');
  git(top, '-c', 'user.name=test', '-c', 'user.email=test@example.com', 'commit', '--quiet', '-m', 'Work');
}

function git(top: string, ...words: string[]): void {
  execFileSync('git', ['-c', 'safe.directory=*', '-c', 'maintenance.auto=false', ...words], {
    cwd: join(top, dirname(GIT)),
    stdio: 'pipe',
  });
}
