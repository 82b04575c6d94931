// @module-tag ssh
import { execFileSync, spawnSync } from 'node:child_process';
import { appendFileSync, mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, test } from 'vitest';
import { createKey, DEBIAN_ARCH, packRelease } from './release.ts';

test('ssh-keygen and sha256sum verify a release', () => {
  using dir = mkdtempDisposableSync(join(tmpdir(), 'kith-release-'));
  const cwd = dirname(packRelease(dir.path, '1.0.0', createKey(join(dir.path, 'release'))));
  const script = `echo "kith $(cat ../release.pub)" > signers
    ssh-keygen -Y verify -f signers -I kith -n kith -s SHA256SUMS.sig < SHA256SUMS
    sha256sum --check SHA256SUMS`;
  expect(execFileSync('sh', ['-ec', script], { cwd, encoding: 'utf8' })).toContain('install.sh: OK');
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
    'apt-get': 'echo apt-get $1 $KITH_SKIP_SETUP',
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
    stdout: 'apt-get update\napt-get install 1\nservice:install --join x\n',
  });
  appendFileSync(file, '\n');
  expect(install()).toMatchObject({ status: 1, stdout: '', stderr: expect.stringContaining('checksum') });
});
