/*
 * Tells builds of one version apart. A build is named `VERSION+TIME.COMMIT`, such as `0.2.0+20261229055222.fc2b05e9`.
 * That is valid semver, so older CLIs and agents accept it, and see that it differs from what they run.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, lstatSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';

/** The folders of a checkout that make up the program. */
export const SOURCES = [
  'agent',
  'buildpacks',
  'cli',
  'dashboard',
  'docs',
  'outside',
  'services',
  'src',
  'scripts',
];
const INPUTS = [...SOURCES, 'package.json', 'package-lock.json'];
const GIT_MS = 30_000;

/**
 * Names the build of the Kith in `root`. TIME orders builds: it is that of the commit, in UTC. With uncommitted changes
 * it is that of the latest change, and `.changed` follows. Without git, the name ends after that time.
 */
export function buildOf(root: string): string {
  // A program that names no version counts as older than any other.
  const { version = '0.0.0' } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8')) as {
    version?: string;
  };
  // Only a checkout has a lockfile. Packages and installations got their name when they were made.
  if (version.includes('+') || !existsSync(join(root, 'package-lock.json'))) return version;
  const head = git(root, ['log', '-1', '--no-show-signature', '--format=%ct %H']);
  const [, seconds, commit] = /^(\d+) (\w{8})/.exec(head ?? '') ?? [];
  if (commit === undefined) return `${version}+${digitsOf(changedAt(root))}`;
  const committedAt = Number(seconds) * 1_000;
  return git(root, ['status', '--porcelain', '--untracked-files=normal', '--', ...INPUTS]) === ''
    ? `${version}+${digitsOf(committedAt)}.${commit}`
    : `${version}+${digitsOf(Math.max(committedAt, changedAt(root)))}.${commit}.changed`;
}

export function parseBuild(build: string): { readonly version: string; readonly commit: string | null } {
  const [version = '', metadata = ''] = build.split('+');
  return { version, commit: metadata.split('.')[1] ?? null };
}

/** Null if git is missing or fails. The repository of a folder further up, or of `GIT_DIR`, is not Kith's. */
function git(root: string, args: readonly string[]): string | null {
  if (!existsSync(join(root, '.git'))) return null;
  // With SUDO_UID, git lets root read the checkout of the user who ran sudo.
  const { PATH, HOME, SUDO_UID } = process.env;
  const { status, stdout } = spawnSync('git', ['--no-optional-locks', ...args], {
    cwd: root,
    env: { PATH, HOME, SUDO_UID },
    encoding: 'utf8',
    timeout: GIT_MS,
  });
  return status === 0 ? stdout : null;
}

/** Folders count too, because only their time shows a deletion. */
function changedAt(folder: string, names: readonly string[] = INPUTS): number {
  return names.reduce((latest, name) => {
    const path = join(folder, name);
    const stats = lstatSync(path, { throwIfNoEntry: false });
    if (stats === undefined) return latest;
    return Math.max(latest, stats.mtimeMs, stats.isDirectory() ? changedAt(path, readdirSync(path)) : 0);
  }, 0);
}

function digitsOf(ms: number): string {
  return new Date(ms).toISOString().slice(0, 19).replaceAll(/\D/g, '');
}
