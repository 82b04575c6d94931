import { execFileSync } from 'node:child_process';
import { chmodSync, cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { writeReleaseFiles } from '../../../scripts/lib/release-files.ts';
import { packAgent } from './packages.ts';

export const DEBIAN_ARCH = process.arch === 'x64' ? 'amd64' : 'arm64';

export function createKey(file: string): string {
  execFileSync('ssh-keygen', ['-q', '-t', 'ed25519', '-N', '', '-f', file]);
  return file;
}

/** A small release whose agent throws "signed code ran". @returns the path of its Debian package */
export function packRelease(
  parent: string,
  version: string,
  key: string | undefined,
  arch: string = DEBIAN_ARCH,
): string {
  const dir = dirname(packAgent(parent, version, 'throw new Error("signed code ran");'));
  const control = join(dir, 'root', 'DEBIAN');
  cpSync(join(dir, 'package'), join(dir, 'root', 'opt', 'kith'), { recursive: true });
  mkdirSync(control);
  chmodSync(control, 0o755);
  writeFileSync(
    join(control, 'control'),
    `Package: kith\nVersion: ${version}\nArchitecture: ${arch}\nMaintainer: Ada\nDescription: test\n`,
  );
  const name = `kith_${version}_${arch}.deb`;
  execFileSync('dpkg-deb', ['--root-owner-group', '--build', 'root', name], { cwd: dir });
  writeReleaseFiles(dir, { version, packages: [name], url: undefined, key });
  return join(dir, name);
}
