import { chmod, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { shareCertificates } from '../../../agent/deploys/builds/sandbox/build-certificates.ts';
import { runInSandbox } from '../../../agent/deploys/builds/sandbox/run-in-sandbox.ts';
import { probeSandbox } from '../../../agent/deploys/builds/sandbox/sandbox.ts';
import { certificateFor } from '../../helpers/certificates.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

test('shares certificates from a private CA file with builds, but not its keys', async () => {
  await using dir = await tempDir('kith-certificates-');
  await chmod(dir.path, 0o711);
  const { cert, key, ca } = await certificateFor('example.com');
  const path = join(dir.path, 'own.pem');
  await writeFile(path, `${key}\n${cert}`, { mode: 0o600 });
  const env = await shareCertificates(
    { NODE_EXTRA_CA_CERTS: path, PATH: process.env['PATH'] ?? '' },
    join(dir.path, 'shared'),
  );
  const lines: string[] = [];
  const command = {
    script: 'cat "$NODE_EXTRA_CA_CERTS"',
    args: [],
    env,
    writable: [],
    readable: [],
    shown: [],
  };
  const signal = AbortSignal.timeout(60_000);
  const ended = await runInSandbox(await probeSandbox(), command, (line) => lines.push(line), signal);
  expect(ended.status).toBe(0);
  expect(lines.join('\n')).toContain(ca.trim());
  expect(lines.join('\n')).not.toContain('PRIVATE KEY');
});

test('does not copy a world-readable CA file', async () => {
  const env = { SSL_CERT_FILE: '/etc/passwd', PIP_CERT: '/nonexistent/ca.pem' };
  expect(await shareCertificates(env, '/nonexistent')).toEqual(env);
});
