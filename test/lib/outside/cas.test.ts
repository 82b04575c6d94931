import { execFile } from 'node:child_process';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { certificateFor } from '../../helpers/certificates.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { serve, serveProxy } from './servers.ts';

/** A separate process, because CAs are read once. It prints what `send` and git make of a server. */
const CLIENT = `
  import { spawnSync } from 'node:child_process';
  import { gitCaEnv } from './outside/git-cas.ts';
  import { send } from './outside/send.ts';
  const [url, file] = process.argv.slice(1);
  const sent = await send(new URL(url), { rules: null }).then(({ body }) => body.destroy() && 'yes', () => 'no');
  const env = { ...process.env, ...(await gitCaEnv(url, file, process.env)) };
  console.log(sent, spawnSync('git', ['ls-remote', url], { env }).status === 0 ? 'yes' : 'no');`;

test.for<[name: string, value: string, found: string]>([
  ['NODE_EXTRA_CA_CERTS', 'DIR/ca.pem', 'yes yes'],
  ['SSL_CERT_FILE', 'DIR/ca.pem', 'yes yes'],
  ['SSL_CERT_DIR', 'DIR', 'yes yes'],
  ['SSL_CERT_DIR', 'DIR/none:DIR', 'yes yes'],
  ['GIT_SSL_CAINFO', 'DIR/ca.pem', 'no yes'],
  ['GIT_CONFIG_SYSTEM', 'DIR/../gitconfig', 'no yes'],
  ['UNRELATED', 'DIR', 'no no'],
])('with %s=%s, send() and git trust the CA: %s', async ([name, value, found]) => {
  await using dir = await tempDir();
  const tls = await certificateFor();
  const cas = join(dir.path, 'cas');
  await mkdir(cas);
  await writeFile(join(cas, 'ca.pem'), tls.ca);
  await writeFile(join(dir.path, 'gitconfig'), `[http]\nsslCAInfo = ${cas}/ca.pem\n`);
  using server = await serve((_, response) => response.end(), tls);
  const env = { [name]: value.replaceAll('DIR', cas) };
  expect(await ask(`https://localhost:${server.port}/a.git`, dir.path, env)).toBe(found);
});

test('the same CAs prove a proxy that speaks TLS', async () => {
  await using dir = await tempDir();
  const tls = await certificateFor('0.0.0.0');
  await writeFile(join(dir.path, 'ca.pem'), tls.ca);
  using server = await serve((_, response) => response.end(), tls);
  using proxy = await serveProxy({ tls });
  const env = { SSL_CERT_FILE: join(dir.path, 'ca.pem'), https_proxy: `https://localhost:${proxy.port}` };
  // This address does not count as private, and leads to the test's server.
  expect(await ask(`https://0.0.0.0:${server.port}/a.git`, dir.path, env)).toMatch(/^yes/);
  expect(proxy.asked[0]).toBe(`CONNECT 0.0.0.0:${server.port}`);
});

async function ask(url: string, dir: string, settings: Record<string, string>): Promise<string> {
  const args = ['--input-type=module', '-e', CLIENT, url, join(dir, 'git.pem')];
  const env = { PATH: process.env['PATH'], HOME: dir, ...settings };
  return (await promisify(execFile)(process.execPath, args, { env })).stdout.trim();
}
