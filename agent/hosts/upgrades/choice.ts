/* `versions/choice.json` says which stored version to start. Old and new versions share it, so only add fields. */
import { existsSync, realpathSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import valid from 'semver/functions/valid.js';
import { replaceFileSync } from '../../../outside/replace.ts';
import { isOlderBuild } from '../../../src/ledger/upgrades/older-build.ts';
import { readSecretFile } from '../../lib/files/secret-file.ts';

export type StoredVersion = { readonly version: string; readonly blob: string };

/** A version that has yet to prove that it works. */
export type Trial = StoredVersion & {
  readonly upgrade: string;
  readonly withinMs: number;
  /** Other peers were alive before the restart, so the new agent must reach one. */
  readonly needsPeer: boolean;
  /** Written before the start. A trial that is found in this state was interrupted. */
  readonly isStarted: boolean;
};

export type Choice = {
  readonly current: StoredVersion | null;
  readonly trial: Trial | null;
  readonly failure: { readonly upgrade: string; readonly reason: string } | null;
};

const NO_CHOICE: Choice = { current: null, trial: null, failure: null };

export function versionsDir(dir: string): string {
  return join(dir, 'versions');
}

/** A missing or damaged file selects the installed version. */
export function readChoice(dir: string): Choice {
  try {
    return { ...NO_CHOICE, ...(JSON.parse(readSecretFile(choicePath(dir)) ?? '{}') as Partial<Choice>) };
  } catch {
    return NO_CHOICE;
  }
}

export function updateChoice(dir: string, change: Partial<Choice>): void {
  replaceFileSync(choicePath(dir), JSON.stringify({ ...readChoice(dir), ...change }));
}

/** Returns the stored version to start, or null for the installed one. A trial gets one start. */
export function chooseVersion(
  dir: string,
  installed: string,
  unusable: readonly string[] = [],
): StoredVersion | Trial | null {
  const { current, trial } = readChoice(dir);
  const isUsable = (stored: StoredVersion | null): boolean =>
    typeof stored?.blob === 'string' &&
    !unusable.includes(stored.blob) &&
    valid(stored.version) !== null &&
    !isOlderBuild(stored.version, installed) &&
    existsSync(programOf(dir, stored).entry);
  // Once the same build is installed, the host needs no supervisor.
  const kept = current?.version === installed ? null : current;
  const chosen = [trial?.isStarted === false ? trial : null, kept].find(isUsable) ?? null;
  return chosen !== null && isPrivate(dir) ? chosen : null;
}

export function programOf(
  dir: string,
  { blob }: StoredVersion,
): { readonly node: string; readonly entry: string } {
  const home = join(versionsDir(dir), blob);
  const node = join(home, 'node_modules', `node-linux-${process.arch}`, 'bin', 'node');
  return { node: existsSync(node) ? node : process.execPath, entry: join(home, 'dist', 'agent', 'main.js') };
}

/** Whether the data directory is safe to run code from. Root must never run what the service user has stored. */
export function isPrivate(dir: string): boolean {
  const uid = process.getuid?.();
  const start = existsSync(versionsDir(dir)) ? versionsDir(dir) : dir;
  return [start, realpathSync(start)].flatMap(withParents).every((path) => {
    const { uid: owner, gid, mode } = statSync(path);
    const isSticky = (mode & 0o1000) !== 0;
    // Many systems give each user a group and make their folders writable for it.
    const othersWrite = gid === process.getgid?.() ? 0o002 : 0o022;
    return (owner === uid || owner === 0) && (isSticky || (mode & othersWrite) === 0);
  });
}

function withParents(path: string): readonly string[] {
  return dirname(path) === path ? [path] : [path, ...withParents(dirname(path))];
}

function choicePath(dir: string): string {
  return join(versionsDir(dir), 'choice.json');
}
