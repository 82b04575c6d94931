/* Bundles the CLI of a checkout into `.cache/cli/` for `cli/start.cjs`. Several runs may overlap. */
import { randomUUID } from 'node:crypto';
import { readdirSync, renameSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { bundleCli } from './lib/bundle-cli.ts';

/** A command that is still running may load chunks of an earlier bundle. */
const BUNDLES_KEPT = 20;

const root = join(import.meta.dirname, '..');
const cache = join(root, '.cache', 'cli');
const bundle = randomUUID();
const sources: [path: string, changedAt: number, bytes: number][] = [];

/** Runs before the file is read, so that an edit during the build makes the bundle stale. */
function note(path: string): void {
  const { ctimeMs, size } = statSync(path);
  sources.push([relative(root, path), ctimeMs, size]);
}

note(join(import.meta.dirname, 'lib', 'bundle-cli.ts'));
await bundleCli(join(root, 'cli', 'main.ts'), join(cache, bundle), { beforeRead: note });
const draft = join(cache, bundle, 'current.json');
writeFileSync(draft, JSON.stringify({ bundle, sources }));
renameSync(draft, join(cache, 'current.json'));

const earlier = readdirSync(cache)
  .filter((name) => name !== bundle && name !== 'current.json')
  .map((name) => join(cache, name))
  .map((path) => ({ path, at: statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0 }))
  .toSorted((a, b) => b.at - a.at);
for (const { path } of earlier.slice(BUNDLES_KEPT)) rmSync(path, { recursive: true, force: true });
