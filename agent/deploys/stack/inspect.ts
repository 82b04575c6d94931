import { createReadStream } from 'node:fs';
import { createZstdDecompress } from 'node:zlib';
import { extract } from 'tar-stream';
import { PlatformError } from '../../../src/errors.ts';
import type { StackFile } from '../../../src/interfaces/stack.ts';
import { DEFAULT_STACK, STACKS, type StackSpec } from '../../../src/stacks.ts';

/** Every stack has bash, which runs dyno commands. */
const PROGRAM = 'usr/bin/bash';
const ELF_MAGIC = 0x7f454c46;
/** Offset of e_machine in an ELF header. */
const MACHINE_AT = 18;
const ARCHITECTURES: ReadonlyMap<number, string> = new Map([
  [62, 'x64'],
  [183, 'arm64'],
]);
const READ_MS = 60_000;

/** Contains a version such as `13.2`. Archives are sorted by name, so this file precedes bash. */
const VERSION = 'etc/debian_version';

/**
 * Reads a `.tar.zst` of a root file system. Detects its architecture from bash and its stack from the Debian version.
 * @throws PlatformError `invalid_params` if the file is not a stack
 */
export async function inspectStack(path: string): Promise<StackFile> {
  const signal = AbortSignal.timeout(READ_MS);
  const file = createReadStream(path, { signal });
  const unpack = createZstdDecompress();
  const entries = extract();
  file.on('error', (error) => unpack.destroy(error));
  unpack.on('error', (error) => entries.destroy(error));
  file.pipe(unpack).pipe(entries);
  try {
    let version = '';
    for await (const entry of entries) {
      const name = entry.header.name.replace(/^\.?\//, '');
      if (name === VERSION) version = (await firstBytes(entry)).toString('latin1');
      if (name === PROGRAM)
        return { arch: architectureOf(await firstBytes(entry)), stack: stackOfVersion(version) };
      entry.resume();
    }
  } catch (cause) {
    if (cause instanceof PlatformError) throw cause;
    throw noStack('it is not a .tar.zst file', cause);
  } finally {
    file.destroy();
    unpack.destroy();
    entries.destroy();
  }
  throw noStack(`it does not contain "${PROGRAM}"`);
}

/** An unknown Debian version means a custom root file system, which is treated as the default stack. */
function stackOfVersion(version: string): StackSpec {
  const major = /^(\d+)/.exec(version)?.[1];
  return STACKS.find(({ debian }) => debian === major) ?? DEFAULT_STACK;
}

function architectureOf(program: Buffer): string {
  const isElf = program.length >= MACHINE_AT + 2 && program.readUInt32BE(0) === ELF_MAGIC;
  const arch = isElf ? ARCHITECTURES.get(program.readUInt16LE(MACHINE_AT)) : undefined;
  if (arch !== undefined) return arch;
  throw noStack(`its "${PROGRAM}" is not an x64 or arm64 executable`);
}

async function firstBytes(entry: AsyncIterable<unknown>): Promise<Buffer> {
  for await (const chunk of entry) if (chunk instanceof Buffer) return chunk;
  return Buffer.alloc(0);
}

function noStack(found: string, cause?: unknown): PlatformError {
  return new PlatformError('invalid_params', `Cannot use this file as a stack: ${found}`, {
    hint: 'Build one with `scripts/stack`',
    cause,
  });
}
