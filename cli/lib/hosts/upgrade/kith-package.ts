import { createHash } from 'node:crypto';
import { createReadStream, existsSync } from 'node:fs';
import { readFile, rename } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { createGunzip } from 'node:zlib';
import valid from 'semver/functions/valid.js';
import { messageOf } from '../../../../src/errors.ts';
import { unpackTo } from '../../deploys/push/unpack.ts';
import { CliError, UsageError } from '../../line/cli-error.ts';
import { runProgram } from '../service/program.ts';

export type KithPackage = {
  readonly home: string;
  readonly version: string;
  /** False for an npm package, which lacks Node and the native modules. */
  readonly hasDependencies: boolean;
  readonly isDebian: boolean;
};

type Manifest = { readonly version?: string; readonly bin?: Readonly<Record<string, string>> };

const HINT = 'Use the file that `npm pack` writes in a checkout of Kith. Nothing from this file was run';

/** Unpacks a package as `home` and checks that it is Kith, without running any of it. */
export async function openPackage(file: string, home: string): Promise<KithPackage> {
  const name = basename(file);
  try {
    await unpack(file, home);
  } catch (cause) {
    const reason = messageOf(cause).replace(/^.*?: /, '');
    throw new CliError(`Cannot unpack "${name}": ${reason}`, { hint: HINT, cause });
  }
  const has = (path: string): boolean => existsSync(join(home, path));
  const { bin } = await readManifest(home);
  const version = (await readManifest(join(home, 'dist'))).version ?? '';
  const hasParts = ['dist/agent/main.js', 'dist/agent/router/main.js', 'dist/buildpacks'].every(has);
  if (!hasParts || bin?.['git-remote-kith'] === undefined || valid(version) === null)
    throw new CliError(`"${name}" is not a package of Kith`, { hint: HINT });
  return { home, version, hasDependencies: has('node_modules'), isDebian: file.endsWith('.deb') };
}

async function unpack(file: string, home: string): Promise<void> {
  if (file.endsWith('.deb')) {
    await runProgram('dpkg-deb', ['--extract', file, `${home}.root`]);
    const program = join(`${home}.root`, 'opt', 'kith');
    if (existsSync(program)) await rename(program, home);
  } else await unpackTo(createReadStream(file).compose(createGunzip()), home);
}

/** @param expected npm's `sha512-BASE64`, or the output of `sha256sum` */
export async function mustHaveIntegrity(file: string, expected: string): Promise<void> {
  const isHex = /^[0-9a-f]{64}$/.test(expected);
  if (!isHex && !expected.startsWith('sha512-'))
    throw new UsageError(`Expected "sha512-…" or a SHA-256 in hex, got "${expected}"`);
  const found = isHex
    ? await digest(file, 'sha256', 'hex')
    : `sha512-${await digest(file, 'sha512', 'base64')}`;
  if (found !== expected)
    throw new CliError(`"${basename(file)}" does not match --integrity: its hash is ${found}`, {
      hint: 'Download it again, and check its source',
    });
}

export async function digest(file: string, algorithm: string, encoding: 'hex' | 'base64'): Promise<string> {
  const hash = createHash(algorithm);
  for await (const chunk of createReadStream(file)) hash.update(chunk as Buffer);
  return hash.digest(encoding);
}

async function readManifest(dir: string): Promise<Manifest> {
  try {
    return (JSON.parse(await readFile(join(dir, 'package.json'), 'utf8')) as Manifest | null) ?? {};
  } catch {
    return {};
  }
}
