// @module-tag ssh
import { execFileSync, spawnSync } from 'node:child_process';
import {
  appendFileSync,
  cpSync,
  mkdirSync,
  mkdtempDisposableSync,
  readFileSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { writeReleaseFiles } from '../../../scripts/lib/release-files.ts';
import { SIGNATURE_NAMESPACE } from '../../../src/api/hosts/package-signature.ts';
import { parseRelease } from '../../../src/lib/support/releases.ts';
import { createKey, DEBIAN_ARCH, packRelease } from './release.ts';

test('ssh-keygen and sha256sum verify a release', () => {
  using dir = mkdtempDisposableSync(join(tmpdir(), 'kith-release-'));
  const cwd = dirname(packRelease(dir.path, '1.0.0', createKey(join(dir.path, 'release'))));
  const script = `echo "kith $(cat ../release.pub)" > signers
    ssh-keygen -Y verify -f signers -I kith -n kith -s SHA256SUMS.sig < SHA256SUMS
    sha256sum --check SHA256SUMS`;
  expect(execFileSync('sh', ['-ec', script], { cwd, encoding: 'utf8' })).toContain('install.sh: OK');
});

test('the checksums cover the client, and `kith upgrade` still finds one version in them', () => {
  using dir = mkdtempDisposableSync(join(tmpdir(), 'kith-release-'));
  const packages = ['kith_1.0.0_amd64.deb'];
  for (const name of [...packages, 'kith-client.tgz']) writeFileSync(join(dir.path, name), name);
  const key = createKey(join(dir.path, 'release'));
  const files = writeReleaseFiles(dir.path, { version: '1.0.0', packages, url: undefined, key });
  expect(files).toContain('kith-client.tgz.sig');
  const checked = execFileSync('sha256sum', ['--check', 'SHA256SUMS'], { cwd: dir.path, encoding: 'utf8' });
  expect(checked).toContain('kith-client.tgz: OK');
  const sums = readFileSync(join(dir.path, 'SHA256SUMS'), 'utf8');
  expect(parseRelease('https://example.com', sums)?.version).toBe('1.0.0');
});

test('install.sh installs only an intact package, and passes its flags on', () => {
  using dir = mkdtempDisposableSync(join(tmpdir(), 'kith-release-'));
  const file = packRelease(dir.path, '1.0.0', undefined);
  const bin = join(dir.path, 'usr', 'bin');
  mkdirSync(bin, { recursive: true });
  // The real programs would install a service on this computer.
  const programs = {
    id: 'echo 0',
    dpkg: `[ "$1" = --listfiles ] && echo ${bin}/kith || echo ${DEBIAN_ARCH}`,
    'apt-get': 'echo apt-get $1 $2 $KITH_SKIP_SETUP',
    kith: 'echo "$@"',
  };
  for (const [name, line] of Object.entries(programs))
    writeFileSync(join(bin, name), `#!/bin/sh\n${line}\n`, { mode: 0o755 });
  const install = (): object =>
    spawnSync('sh', [join(dirname(file), 'install.sh'), '--join', 'x'], {
      env: { PATH: `${bin}:/usr/bin:/bin` },
      encoding: 'utf8',
    });
  expect(install()).toMatchObject({
    status: 0,
    stdout: 'apt-get update\napt-get install -oDPkg::Lock::Timeout=600 1\nservice:install --join x\n',
  });
  appendFileSync(file, '\n');
  expect(install()).toMatchObject({ status: 1, stdout: '', stderr: expect.stringContaining('checksum') });
});

test('publishing signs every file only if it has a key, and refuses a bad key or an altered file', () => {
  using dir = mkdtempDisposableSync(join(tmpdir(), 'kith-release-'));
  const built = dirname(packRelease(dir.path, '1.0.0', undefined));
  const files = join(dir.path, 'files');
  const names = ['SHA256SUMS', 'install.sh', 'kith-1.0.0.tgz', `kith_1.0.0_${DEBIAN_ARCH}.deb`];
  for (const name of names) cpSync(join(built, name.replace('-1.0.0', '')), join(files, name));
  // The real one would publish.
  writeFileSync(join(dir.path, 'gh'), '#!/bin/sh\necho "$@"\n', { mode: 0o755 });
  const publish = (key: string) =>
    spawnSync('scripts/release/publish.sh', ['v1.0.0', dir.path], {
      env: { PATH: `${dir.path}:/usr/bin:/bin`, RELEASE_SIGNING_KEY: key },
      encoding: 'utf8',
    });
  const uploads = (key: string) =>
    publish(key)
      .stdout.match(/(?<= \.\/)\S+/g)
      ?.toSorted();
  expect(uploads('')).toEqual(names);
  const tags = (...names: string[]) =>
    writeFileSync(join(dir.path, 'git'), `#!/bin/sh\nprintf '%s\\n' ${names.join(' ')}\n`, { mode: 0o755 });
  tags('v0.9.0', 'v1.0.0', 'v1.1.0-rc.1');
  expect(publish('').stdout).toMatch(/--prerelease=false --title/);
  tags('v1.0.0', 'v1.10.0');
  expect(publish('').stdout).toContain('--latest=false');
  const key = createKey(join(dir.path, 'release'));
  expect(uploads(readFileSync(key, 'utf8').trim())).toEqual(names.flatMap((name) => [name, `${name}.sig`]));
  writeFileSync(join(dir.path, 'signers'), `kith ${readFileSync(`${key}.pub`, 'utf8')}`);
  const verify = [
    '-Y',
    'verify',
    '-f',
    '../signers',
    '-I',
    'kith',
    '-n',
    SIGNATURE_NAMESPACE,
    '-s',
    'SHA256SUMS.sig',
  ];
  execFileSync('ssh-keygen', verify, { cwd: files, input: readFileSync(join(files, 'SHA256SUMS')) });
  expect(publish(readFileSync(`${key}.pub`, 'utf8'))).toMatchObject({ status: 2, stdout: '' });
  appendFileSync(join(files, 'install.sh'), '\n');
  expect(publish('')).toMatchObject({ status: 1, stdout: 'install.sh: FAILED\n' });
});

test('building refuses a tag that is not the version', () => {
  const args = ['v0.0.1', 'https://example.com/releases', '/nonexistent/release'];
  expect(spawnSync('scripts/release/build.sh', args, { encoding: 'utf8' })).toMatchObject({
    status: 2,
    stderr: expect.stringContaining('the tag must be'),
  });
});
