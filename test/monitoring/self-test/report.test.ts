import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { slugFiles } from '../../../cli/lib/monitoring/self-test/deploy-steps.ts';
import { judgeDownload, judgeProgram } from '../../../cli/lib/monitoring/self-test/dyno-steps.ts';
import { parseOptions } from '../../../cli/lib/monitoring/self-test/options.ts';
import { redactor } from '../../../cli/lib/monitoring/self-test/redact.ts';
import { run } from '../../../scripts/lib/kith.ts';
import type { PeerId } from '../../../src/ids.ts';
import { isScratchApp, isScratchAppOf, scratchAppId } from '../../../src/lib/names/scratch-app.ts';
import { uuidOf } from '../../../src/lib/names/uuid-of.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

describe('the report', () => {
  const redact = redactor(['attic', 'Zoë', 'name', 'photos-2', "/mnt/Anna's disk (old)", 'kith', '']);

  test.each([
    ['Host "cellar" is down', 'Host "<name>" is down'],
    ['kith logs --peer ATTIC -a photos-2, by zoë', 'kith logs --peer <name> -a <name>, by <name>'],
    ["EACCES: permission denied, open '/home/bo/x y'", 'EACCES: permission denied, open "<name>"'],
    ["no file in /mnt/Anna's disk (old)/backups.", 'no file in <path>.'],
    ['mkdir /run/media/bo/usb: read-only', 'mkdir <path>: read-only'],
    ['Cannot pull ghcr.io/bo/wiki:2: denied', 'Cannot pull <path>: denied'],
    ['GET https://bo:pw@s3.example.com/bucket?X-Amz=1: 403', 'GET <url>: 403'],
    [
      'dial tcp: lookup nas on 192.168.1.1:53: no such host',
      'dial tcp: lookup <name> on <address>:53: no such host',
    ],
    ['curl: (6) Could not resolve host: intranet', 'curl: (6) Could not resolve host: <name>'],
    [
      'connect ETIMEDOUT 2001:db8::7:443 or [fe80::1%eth0] or fd00:1::',
      'connect ETIMEDOUT <address> or [<address>] or <address>',
    ],
    ['valid for *.example.org, not müller.example', 'valid for *.<domain>, not <domain>'],
    ['x509: certificate is valid for smithnas, nas.lan, not hub', 'x509: certificate is valid for <name>'],
    ["Host: minio. is not cert's CN: Smith Family NAS", "Host: <name> is not cert's CN: <name>"],
    [
      "Host: minio. is not in the cert's altnames: DNS:smithnas, DNS:nas",
      "Host: <name> is not in the cert's altnames: <name>",
    ],
    ['by bo@example.com for admin@cellar', 'by <name> for <name>'],
    ['Authorization: Bearer abcdefgh and password=hunter', 'Authorization: <secret> and password=<secret>'],
    ['peer 12D3KooWAbCdEfGhIjKlMn, key AKIAIOSFODNN7EXAMPLE', 'peer <id>, key <id>'],
  ])('hides the private parts of: %s', (text, shown) => {
    expect(redact(text)).toBe(shown);
  });

  test.each([
    'exec /bin/sh: exec format error at 12:30:45',
    'error:0A000086:SSL routines::certificate verify failed',
    'write /sys/fs/cgroup/memory.max: input/output error',
    'See `kith help docs/data/backups.md` about Node.js 24.1.0',
  ])('keeps what helps: %s', (text) => {
    expect(redact(text)).toBe(text);
  });
});

describe('a failure names its cause', () => {
  const server = { url: 'https://files.test/a', proxy: '' };

  test.each([
    ['6 0 1000', 'cannot resolve'],
    ['28 1400 1000', 'large packets'],
    ['60 0 1000', 'does not trust'],
    ['60 0 99999', 'clock differs'],
    ['0 512 1000', 'only 512 bytes'],
  ])('of a download that ends with %s', (output, cause) => {
    const finding = judgeDownload({ status: 0, output }, server, 1_000_000);
    expect(finding).toMatchObject({ outcome: 'failed', text: expect.stringContaining(cause) });
  });

  test.each([
    ['kill -ILL $$', 'instruction that this processor lacks'],
    ['echo "<jemalloc>: Unsupported system page size"; exit 1', 'page size'],
  ])('of a Redis that does this: %s', async (program, cause) => {
    await using dir = await tempDir();
    mkdirSync(join(dir.path, 'data'));
    writeFileSync(join(dir.path, 'redis.sh'), slugFiles('')['redis.sh'] ?? '');
    for (const [name, line] of Object.entries({ 'redis-server': program, 'redis-cli': 'exit 1' }))
      writeFileSync(join(dir.path, name), `#!/bin/sh\nulimit -c 0\n${line}\n`, { mode: 0o755 });
    const env = { PATH: `${dir.path}:/usr/bin:/bin` };
    const { status, stdout } = await run('bash', ['redis.sh'], { cwd: dir.path, env });
    const finding = judgeProgram(
      { status: status ?? 0, output: stdout },
      { page_bytes: 16_384, runtime: 'docker' },
    );
    expect(finding).toMatchObject({ outcome: 'failed', text: expect.stringContaining(cause) });
  });
});

test.each([
  [{ url: 'http://files.test/a' }, 'begins with https://'],
  [{ image: 'busybox\nRUN id' }, 'Invalid image name'],
  [{ proxy: 'proxy:3128' }, '--proxy needs a URL'],
  [{ ca: 'missing.pem' }, 'Cannot read'],
  [{ ca: import.meta.filename }, 'has no certificate'],
  [{ skip: ['slug,dns'] }, 'Unknown step "dns"'],
])('rejects %j', (flags, message) => {
  const none = {
    image: undefined,
    url: undefined,
    ca: undefined,
    proxy: undefined,
    skip: [],
    unredacted: false,
  };
  expect(() => parseOptions({ ...none, ...flags }, '/')).toThrow(message);
});

test("a scratch app's id names its host, and differs from every other id", () => {
  const id = scratchAppId('ash' as PeerId, 'run');
  expect(id).toMatch(/^[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}$/);
  expect([
    isScratchApp(id),
    isScratchAppOf('ash' as PeerId, id),
    isScratchAppOf('birch' as PeerId, id),
  ]).toEqual([true, true, false]);
  // This is the UUID's version, which no request can choose.
  expect([id[14], uuidOf('app', 'run')[14], crypto.randomUUID()[14]]).toEqual(['7', '8', '4']);
  expect(isScratchApp(uuidOf('app', 'run'))).toBe(false);
});
