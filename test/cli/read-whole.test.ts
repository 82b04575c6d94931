import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createReadStream } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { readAll } from '../../cli/lib/line/prompt.ts';
import { readWhole } from '../../cli/lib/line/read-whole.ts';
import type { World } from '../../cli/lib/line/world.ts';
import { tempDir } from '../helpers/temp-dir.ts';

test('stops reading a device or stdin that never ends', async () => {
  expect(() => readWhole('/dev/zero')).toThrow('"/dev/zero": it is larger than 4 MiB, which is the limit');
  const world = { stdin: createReadStream('/dev/zero') } as unknown as World;
  await expect(readAll(world)).rejects.toThrow('stdin: it is larger than 4 MiB');
  expect(readWhole('/dev/null')).toHaveLength(0);
});

test('gives up on a named pipe without a writer, and reads one with a slow writer twice', async () => {
  await using dir = await tempDir();
  const path = join(dir.path, 'pipe');
  execFileSync('mkfifo', [path]);
  expect(() => readWhole(path, 100, 0)).toThrow('no program writes to it');
  const ended = once(spawn('sh', ['-c', '{ echo a; sleep 0.1; echo b; } >"$0"', path]), 'exit');
  expect(readWhole(path, 100, 60_000).toString()).toBe('a\nb\n');
  expect(readWhole(path, 100, 0).toString()).toBe('a\nb\n');
  await ended;
});

test('reads process substitutions and /dev/stdin, also empty ones', () => {
  const module = join(import.meta.dirname, '../../cli/lib/line/read-whole.ts');
  const script = `import('${module}').then(({ readWhole }) => console.log(process.argv.slice(1).map((path) => readWhole(path)).join()))`;
  const shell = 'printf a | "$0" -e "$1" /dev/stdin <(printf b) <(true)';
  expect(execFileSync('bash', ['-c', shell, process.execPath, script], { encoding: 'utf8' })).toBe('a,b,\n');
});
