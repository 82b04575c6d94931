import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { zstdCompressSync } from 'node:zlib';
import { pack } from 'tar-stream';
import { expect, test } from 'vitest';
import { inspectStack } from '../../../agent/deploys/stack/inspect.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

/** A stack file whose shell has the given ELF e_machine value. */
async function stackFile(
  dir: string,
  name: string,
  machine: number | null,
  version = '12.12\n',
): Promise<string> {
  const tar = pack();
  tar.entry({ name: './etc/', type: 'directory' });
  tar.entry({ name: './etc/debian_version' }, version);
  if (machine !== null) {
    const program = Buffer.alloc(64);
    program.write('\x7fELF', 'latin1');
    program.writeUInt16LE(machine, 18);
    tar.entry({ name: './usr/bin/bash' }, program);
  }
  tar.finalize();
  const path = join(dir, name);
  await writeFile(path, zstdCompressSync(await buffer(tar)));
  return path;
}

test("detects a stack's architecture from its shell", async () => {
  await using dir = await tempDir('kith-stack-');
  const found = async (...file: readonly [string, number, string?]) => {
    const { arch, stack } = await inspectStack(await stackFile(dir.path, ...file));
    return `${arch} ${stack.name}`;
  };
  expect(await found('x64', 62)).toBe('x64 heroku-24');
  expect(await found('arm64', 183, '13.2\n')).toBe('arm64 debian-13');
  expect(await found('other', 62, 'trixie/sid\n')).toBe('x64 heroku-24');
});

test('rejects a file that is not a stack and explains why', async () => {
  await using dir = await tempDir('kith-stack-');
  const text = join(dir.path, 'text');
  await writeFile(text, 'no archive at all');
  await expect(inspectStack(text)).rejects.toThrow(
    'Cannot use this file as a stack: it is not a .tar.zst file',
  );
  await expect(inspectStack(await stackFile(dir.path, 'empty', null))).rejects.toThrow(
    'it does not contain "usr/bin/bash"',
  );
  await expect(inspectStack(await stackFile(dir.path, 'mips', 8))).rejects.toThrow(
    'is not an x64 or arm64 executable',
  );
});
