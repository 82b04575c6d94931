import { once } from 'node:events';
import { mkdirSync, statSync, writeFileSync } from 'node:fs';
import { connect, createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { pipeline } from 'node:stream';
import { expect, onTestFinished, test } from 'vitest';
import { ROOT } from '../../scripts/lib/agent-process.ts';
import { must, run, type Ran } from '../../scripts/lib/kith.ts';
import type { ReleaseResource } from '../../src/api/deploys/release.ts';
import type { TokenResource } from '../../src/api/people/token.ts';
import { useCluster } from './cluster.ts';

const cluster = useCluster(2);
const ash = cluster.peer('ash');
const birch = cluster.peer('birch');

/** Runs the CLI with a separate home directory and only the settings in `env`. */
function remotely(args: readonly string[], env: Readonly<Record<string, string>>, input = ''): Promise<Ran> {
  const home = join(cluster.dir, 'home');
  mkdirSync(home, { recursive: true });
  const clean = { HOME: home, XDG_CONFIG_HOME: join(home, '.config'), KITH_TOKEN: '', KITH_HOST: '' };
  return run(join(ROOT, 'cli', 'kith'), args, { cwd: '/', env: { ...clean, ...env }, input });
}

async function status(path: string, token: string | null, method = 'GET'): Promise<number> {
  const headers: Record<string, string> = token === null ? {} : { authorization: `Bearer ${token}` };
  return (await fetch(`${birch.api}${path}`, { method, headers })).status;
}

test('returns 401 without a valid token, except for the health check', async () => {
  const paths = [
    '/apps',
    '/account',
    '/kith/peers',
    '/kith/tokens',
    '/kith/cluster',
    '/nothing',
    '/hello.git/info/refs?service=git-receive-pack',
  ];
  for (const path of paths) {
    expect([path, await status(path, null)]).toEqual([path, 401]);
    expect([path, await status(path, 'kith-0000')]).toEqual([path, 401]);
  }
  expect(await status('/apps', null, 'POST')).toBe(401);
  expect(await status('/kith/invites', null, 'POST')).toBe(401);
  expect(await status('/health', null)).toBe(200);
  const { stderr, status: ended } = await remotely(['apps'], { KITH_HOST: birch.api });
  expect(ended).not.toBe(0);
  expect(stderr).toMatch(/login/);
});

test("each peer's token file is readable only by its owner, and the token works on any peer", async () => {
  for (const peer of cluster.peers) {
    expect(statSync(join(peer.dir, 'token')).mode & 0o777).toBe(0o600);
    expect(statSync(join(peer.dir, 'key')).mode & 0o777).toBe(0o600);
    expect(statSync(peer.dir).mode & 0o777).toBe(0o700);
    expect(statSync(join(peer.dir, 'kith.sock')).mode & 0o077).toBe(0);
  }
  const { stdout } = must(await remotely(['peers'], { KITH_HOST: birch.api, KITH_TOKEN: ash.token }));
  expect(stdout).toContain('ash');
  expect(must(await remotely(['peers', '--host', ash.api], { KITH_TOKEN: birch.token })).stdout).toContain(
    'birch',
  );
});

test("the agent's Unix socket needs no token", async () => {
  const socket = { KITH_HOST: `unix:${join(birch.dir, 'kith.sock')}` };
  expect(must(await remotely(['peers'], socket)).stdout).toContain('birch *');
  expect(must(await remotely(['peers', '--data', ash.dir], {})).stdout).toContain('ash *');
});

test("a user's token works on every peer until revoked, and changes are attributed to the user", async () => {
  const made = await ash.json<TokenResource>([
    'tokens:create',
    'ada@example.com',
    '-r',
    'member',
    '-d',
    'laptop',
  ]);
  const token = made.token ?? '';
  expect(token).toMatch(/^kith-/);
  expect(await status('/apps', token)).toBe(200);
  const ada = { KITH_HOST: birch.api, KITH_TOKEN: token };
  expect(must(await remotely(['auth:whoami'], ada)).stdout).toContain('ada@example.com');
  must(await remotely(['apps:create', 'engine', '--no-remote'], ada));
  must(await remotely(['config:set', 'A=1', '-a', 'engine'], ada));
  const releases = await ash.json<readonly ReleaseResource[]>(['releases', '-a', 'engine']);
  expect(releases[0]?.user.email).toBe('ada@example.com');

  expect(await birch.kith(['tokens'])).toContain('laptop');
  await birch.kith(['tokens:revoke', made.id]);
  expect(await status('/apps', token)).toBe(401);
  const refused = await remotely(['apps'], ada);
  expect(refused.status).not.toBe(0);
  expect(refused.stderr).not.toContain(token);
  expect(await ash.kith(['tokens'])).not.toContain('laptop');
});

test('login verifies a token and saves it for the peer; logout removes it', async () => {
  const wrong = await remotely(['login', ash.api], {}, 'kith-wrong\n');
  expect(wrong.status).not.toBe(0);
  expect(wrong.stderr).toContain('kith tokens:create');
  must(await remotely(['login', ash.api], {}, `${ash.token}\n`));
  expect(must(await remotely(['peers'], { KITH_HOST: ash.api })).stdout).toContain('ash *');
  const saved = join(cluster.dir, 'home', '.config', 'kith', 'hosts.json');
  expect(statSync(saved).mode & 0o777).toBe(0o600);
  must(await remotely(['logout', ash.api], {}));
  expect((await remotely(['peers'], { KITH_HOST: ash.api })).status).not.toBe(0);
});

test('after a login, commands and git send nothing unencrypted', async () => {
  const firstBytes = new Set<number | undefined>();
  const relay = createServer((near) => {
    const far = connect(Number(new URL(ash.api).port), '127.0.0.1');
    near.once('data', (chunk: Buffer) => firstBytes.add(chunk[0]));
    pipeline(near, far, near, () => far.destroy());
  });
  await once(relay.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void relay.close());
  // This address leads to loopback without looking like it.
  const host = `0.0.0.0:${(relay.address() as AddressInfo).port}`;
  const script = { KITH_HOST: host, KITH_TOKEN: ash.token };
  expect((await remotely(['apps'], script)).stderr).toContain(`kith login ${host} --fingerprint`);
  const { stderr } = must(await remotely(['login', host], {}, ash.token));
  expect(stderr).toContain(/CA fingerprint: +(\S+)/.exec(await ash.kith(['cluster']))?.[1]);
  const made = must(await remotely(['apps:create', 'pinned', '--json'], { KITH_HOST: host }));
  expect(JSON.parse(made.stdout).git_url).toBe(`https://${host}/pinned.git`);
  const folder = join(cluster.dir, 'pinned');
  must(await remotely(['git:clone', 'pinned', folder], { KITH_HOST: host }));
  writeFileSync(join(folder, 'Procfile'), 'worker: sleep 999\n');
  const env = { XDG_CONFIG_HOME: join(cluster.dir, 'home', '.config'), KITH_TOKEN: '', KITH_HOST: '' };
  for (const line of [
    'add Procfile',
    '-c user.name=Ada -c user.email=ada@example.com commit -m One',
    'push kith HEAD:refs/heads/main',
  ])
    must(await run('git', line.split(' '), { cwd: folder, env }));
  expect(await ash.kith(['releases', '-a', 'pinned'])).toContain('Deploy');
  expect((await run('git', ['remote', '-v'], { cwd: folder })).stdout).toContain(
    `https://${host}/pinned.git`,
  );
  const TLS_HANDSHAKE = 0x16;
  expect([...firstBytes]).toEqual([TLS_HANDSHAKE]);
  expect(must(await remotely(['logout', host], {})).stdout).toBe(`Logged out of ${host}\n`);
});
