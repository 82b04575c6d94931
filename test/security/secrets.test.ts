// @module-tag python
import { execFileSync } from 'node:child_process';
import { chmodSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { hostProcesses } from '../../scripts/lib/host-processes.ts';
import { eventually } from '../helpers/eventually.ts';
import { filesWith } from '../helpers/files-with.ts';
import { certificateFor } from '../helpers/certificates.ts';
import { tempDir } from '../helpers/temp-dir.ts';
import { deploy, writeApp } from '../cluster/apps.ts';
import { inviteOf, useCluster } from '../cluster/cluster.ts';

const cluster = useCluster(2);
const ash = cluster.peer('ash');
const birch = cluster.peer('birch');
const LONG = { timeout: 400_000 };
const VALUE = 'a-very-secret-value-0123456789';

/** The command lines of a peer's processes, which any user on the host can read. */
function commandLines(dir: string): string {
  return hostProcesses(dir)
    .map((pid) => {
      try {
        return readFileSync(`/proc/${pid}/cmdline`, 'utf8');
      } catch {
        // The process has just exited.
        return '';
      }
    })
    .join('\n');
}

/**
 * Runs in a dyno and reports which paths it can read, sockets it can connect to, and processes it can see or signal.
 */
const ATTACK = `import os, socket, sys
for path in sys.argv[1:]:
    try:
        if path.endswith('.sock'):
            socket.socket(socket.AF_UNIX).connect(path)
        else:
            open(path).read()
        print('REACHED', path)
    except OSError:
        pass
for pid in filter(str.isdigit, os.listdir('/proc')):
    try:
        if os.stat('/proc/' + pid).st_uid == os.getuid():
            continue
        open('/proc/' + pid + '/environ').read(1)
        print('REACHED environ of', pid)
    except OSError:
        pass
    try:
        os.kill(int(pid), 0)
        print('REACHED process', pid)
    except OSError:
        pass
print('tried')
`;

test('secrets appear only in the key files, not in logs, other files or command lines', LONG, async () => {
  const source = writeApp(join(cluster.dir, 'app'));
  writeFileSync(join(source, 'attack.py'), ATTACK);
  await deploy(ash, 'vault', source);
  await ash.kith(['config:set', `SECRET=${VALUE}`, '-a', 'vault']);
  const read = async (): Promise<string> =>
    (await birch.kith(['config:get', 'SECRET', '-a', 'vault'])).trim();
  expect(await read()).toBe(VALUE);
  await ash.kith(['run', '-a', 'vault', 'test -n "$SECRET"']);
  await using outside = await tempDir('kith-secrets-');
  const { cert, key } = await certificateFor('www.example.com');
  const files = ['a.crt', 'a.key'].map((name) => join(outside.path, name));
  for (const [i, text] of [cert, key].entries()) writeFileSync(files[i] ?? '', text);
  await ash.kith(['certs:add', ...files, '-a', 'vault']);
  expect(await birch.kith(['certs', '-a', 'vault'])).toContain('www.example.com');
  await ash.kith(['acme:set', '--agree', '--directory', 'https://127.0.0.1:1/dir']);
  await ash.tryKith(['apps', '--host', ash.api], { env: { KITH_TOKEN: 'wrong-token-of-somebody' } });
  const invite = await inviteOf(ash);
  const dataKey = Object.values(
    JSON.parse(readFileSync(join(ash.dir, 'keys.json'), 'utf8')) as Record<string, string>,
  )[0];
  const seed = readFileSync(join(ash.dir, 'key'), 'utf8').trim();
  const found = (text: string): readonly string[] => {
    expect(text.length).toBeGreaterThan(10);
    expect(commandLines(cluster.dir), 'command lines').not.toContain(text);
    return filesWith(cluster.dir, text).toSorted();
  };
  expect(found(VALUE)).toEqual([]);
  expect(found('wrong-token-of-somebody')).toEqual([]);
  expect(found(invite)).toEqual([]);
  expect(found(ash.token)).toEqual(['ash/token']);
  expect(found(dataKey ?? '')).toEqual([
    'ash/keys.json',
    'ash/spare/keys.json',
    'birch/keys.json',
    'birch/spare/keys.json',
  ]);
  expect(found(seed)).toEqual(['ash/key', 'ash/spare/key']);
  expect(found('PRIVATE KEY')).toEqual([]);
  expect(found(key.split('\n')[1] ?? '')).toEqual([]);
  for (const file of [
    'token',
    'key',
    'spare',
    'keys.json',
    'kith.sock',
    'keeper/keeper.sock',
    'router/router.sock',
  ])
    expect(statSync(join(ash.dir, file)).mode & 0o077, file).toBe(0);
});

test(
  'a dyno cannot access the files, sockets or processes of the agent or another dyno',
  { ...LONG, tags: ['bubblewrap'] },
  async () => {
    const paths = [ash, birch].flatMap(({ dir }) =>
      ['token', 'key', 'keys.json', 'kith.sock', 'keeper/keeper.sock', 'router/router.sock'].map((file) =>
        join(dir, file),
      ),
    );
    const said = await ash.kith(['run', '-a', 'vault', `python3 attack.py ${paths.join(' ')} /etc/shadow`]);
    expect(said.trim().split('\n')).toEqual(['tried']);
  },
);

test(
  "a build cannot access the agent's files, sockets or processes",
  { ...LONG, tags: ['bubblewrap'] },
  async () => {
    const pack = join(cluster.dir, 'pack');
    const bin = join(pack, 'bin');
    execFileSync('mkdir', ['-p', bin]);
    const files = ['token', 'key', 'keys.json', 'kith.sock', 'keeper/keeper.sock'].map((file) =>
      join(ash.dir, file),
    );
    writeFileSync(join(bin, 'detect'), '#!/bin/sh\necho Attack\n');
    writeFileSync(
      join(bin, 'compile'),
      `#!/bin/sh\npython3 "$1/attack.py" ${files.join(' ')} /etc/shadow\nenv\n`,
    );
    for (const name of ['detect', 'compile']) chmodSync(join(bin, name), 0o755);
    await ash.kith(['buildpacks:set', pack, '-a', 'vault']);
    const said = await ash.kith(['builds:create', '--source', join(cluster.dir, 'app'), '-a', 'vault']);
    expect(said).toContain('tried');
    expect(said).not.toContain('REACHED');
    expect(said).not.toContain(VALUE);
    // Kith sets these for the buildpacks. No other setting of the agent may arrive.
    expect(said).not.toMatch(/KITH_(?!(?:BUILD_NODE|HAS_WEB|NODE_UPDATES|STRICT_BUILD|WEB_BEFORE)=)/);
  },
);

test('a failed source download does not reveal the credentials in its URL', LONG, async () => {
  const server = createServer((_, response) => response.writeHead(500).end()).listen(0, '127.0.0.1');
  const { port } = await eventually(() => server.address() as AddressInfo | null);
  const body = JSON.stringify({ source_blob: { url: `http://me:hidden-password@127.0.0.1:${port}/x.tgz` } });
  const refused = ash.call('/apps/vault/builds', { method: 'POST', body });
  await expect(refused).rejects.toThrow(/answered 422/);
  await expect(refused).rejects.not.toThrow(/hidden-password/);
  server.close();
  expect(filesWith(cluster.dir, 'hidden-password')).toEqual([]);
});

test('recovers lost data keys from other peers', LONG, async () => {
  birch.agent.signalAgent('SIGKILL');
  await birch.agent.exited();
  execFileSync('rm', [join(birch.dir, 'keys.json'), join(birch.dir, 'spare', 'keys.json')]);
  await birch.start();
  expect((await birch.kith(['config:get', 'SECRET', '-a', 'vault'])).trim()).toBe(VALUE);
});
