import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { run, RunError } from '../../../outside/run.ts';
import { moveDurably, replaceFolder } from '../../../outside/replace.ts';
import { SIDE_FLAGS } from '../../lib/processes/compile-ahead.ts';
import { unpackTar } from '../../lib/archives/unpack-tar.ts';
import { programOf, readChoice, versionsDir, type StoredVersion } from './choice.ts';

const UNFINISHED = 'unfinished';

/** Unpacks a bundle, replacing any earlier copy, which may be damaged. Its folder appears only when it is complete and on disk. */
export async function storeVersion(
  dir: string,
  { blob, version }: StoredVersion,
  archive: string,
): Promise<void> {
  const home = join(versionsDir(dir), blob);
  const staging = join(versionsDir(dir), UNFINISHED);
  await rm(staging, { recursive: true, force: true });
  await mkdir(staging, { recursive: true });
  try {
    await unpackTar(archive, staging, null);
    const found = JSON.parse(await readFile(join(staging, 'dist', 'package.json'), 'utf8')) as {
      version?: string;
    };
    if (found.version !== version) throw new Error(`Expected Kith ${version}, got ${found.version}`);
    await replaceFolder(home, staging);
  } finally {
    await rm(staging, { recursive: true, force: true });
  }
}

/** Loads the new agent's modules while the old one still runs. This also fills the compile cache. */
export async function mustLoad(
  dir: string,
  stored: StoredVersion,
  timeout: number,
  signal: AbortSignal,
): Promise<void> {
  const { node, entry } = programOf(dir, stored);
  try {
    await run(node, [...SIDE_FLAGS, entry, '--help'], { withinMs: timeout, signal });
  } catch (cause) {
    if (!(cause instanceof RunError)) throw cause;
    if (cause.tag === 'timeout')
      throw new Error(`The new agent did not load within ${timeout / 1_000} s`, { cause });
    const said = /^\w*Error\b.*/m.exec(cause.stderr)?.[0] ?? cause.reason;
    throw new Error(`The new agent does not load: ${said}`, { cause });
  }
}

/** Deletes stored versions, except `wanted`, the current one, and those that a keeper or router still runs. */
export async function pruneVersions(dir: string, wanted: string): Promise<void> {
  const root = versionsDir(dir);
  if (!existsSync(root)) return;
  const kept = [wanted, readChoice(dir).current?.blob ?? '', ...(await commandLines())];
  const staging = join(root, UNFINISHED);
  await rm(staging, { recursive: true, force: true });
  for (const name of await readdir(root)) {
    if (!/^[0-9a-f]{64}$/.test(name) || kept.some((text) => text.includes(name))) continue;
    // A half-deleted folder must not look like a stored version.
    await moveDurably(join(root, name), staging);
    await rm(staging, { recursive: true });
  }
}

async function commandLines(): Promise<readonly string[]> {
  const lines: string[] = [];
  for (const name of await readdir('/proc')) {
    // The process may have exited.
    if (/^\d+$/.test(name)) lines.push(await readFile(`/proc/${name}/cmdline`, 'utf8').catch(() => ''));
  }
  return lines;
}
