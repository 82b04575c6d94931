import { execFileSync } from 'node:child_process';
import {
  cpSync,
  globSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { tempDir } from '../helpers/temp-dir.ts';

test('a checkout reuses its bundle, and never runs stale code', async () => {
  await using dir = await tempDir();
  for (const path of ['cli', 'outside', 'src', 'scripts', 'package.json'])
    cpSync(path, join(dir.path, path), { recursive: true });
  symlinkSync(resolve('node_modules'), join(dir.path, 'node_modules'));
  const version = (): string => execFileSync(join(dir.path, 'cli/kith'), ['version'], { encoding: 'utf8' });
  const bundled = (name: string): string[] => globSync(join(dir.path, '.cache/cli/*', name));
  /** Keeps the file's size and modification time. */
  const edit = (from: string, to: string): void => {
    const path = join(dir.path, 'cli/commands/version.ts');
    const { atime, mtime } = statSync(path);
    writeFileSync(path, readFileSync(path, 'utf8').replace(from, to));
    utimesSync(path, atime, mtime);
  };

  expect(version()).toBe(version());
  expect(bundled('main.cjs')).toHaveLength(1);
  // Fails if a command imports a package that `require` cannot load.
  const chunks = bundled('*.cjs').filter((path) => !path.endsWith('/main.cjs'));
  execFileSync(process.execPath, [
    '-e',
    'for (const path of process.argv.slice(1)) require(path)',
    ...chunks,
  ]);

  edit('`kith/', '`KITH/');
  expect(version()).toMatch(/^KITH/);
  expect(bundled('main.cjs')).toHaveLength(2);

  rmSync(join(dir.path, 'scripts'), { recursive: true });
  edit('`KITH/', '`Kith/');
  expect(version()).toMatch(/^Kith/);
});
