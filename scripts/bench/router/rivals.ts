import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import { ROUTER_FLAGS } from '../../../agent/lib/processes/compile-ahead.ts';
import { appRequest } from '../../lib/app-request.ts';
import { waitFor } from '../cluster.ts';
import { caddyConfig, haproxyConfig, nginxFar, nginxNear, type Ports, type Way } from './configs.ts';
import { LOAD_CORE, PROXY_CORE } from './cores.ts';

/** Where a client connects, and the processes whose time counts as the proxy's. */
export type Entrance = { readonly port: number; readonly pids: readonly number[] };
export type Proxy = { readonly name: string } & Readonly<Record<Way, Entrance>>;

const NGINX = '/usr/sbin/nginx -e stderr -p . -c';
const RIVALS = [
  { name: 'nginx', command: NGINX, config: nginxNear },
  { name: 'HAProxy', command: '/usr/sbin/haproxy -db -f', config: haproxyConfig },
  { name: 'Caddy', command: 'caddy run --adapter caddyfile --config', config: caddyConfig },
] as const;
const CERTIFICATE =
  'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=localhost ' +
  '-addext subjectAltName=DNS:localhost -keyout peer.pem.key -out peer.pem';

/** Starts the other proxies in front of the dynos. They run until `owner` is disposed. */
export async function startRivals(
  dir: string,
  dynos: Omit<Ports, 'far'>,
  owner: AsyncDisposableStack,
): Promise<readonly Proxy[]> {
  const start = (name: string, command: string, config: string, core: number): number => {
    writeFileSync(join(dir, `${name}.conf`), config);
    const log = openSync(join(dir, `${name}.log`), 'a');
    const child = spawn('setpriv', `--pdeathsig KILL taskset -c ${core} ${command} ${name}.conf`.split(' '), {
      // Linux divides CPU time among sessions, and Kith's router has its own.
      detached: true,
      cwd: dir,
      env: { PATH: process.env['PATH'], HOME: dir },
      stdio: ['ignore', log, log],
    });
    closeSync(log);
    owner.defer(() => void child.kill('SIGKILL'));
    return child.pid ?? 0;
  };
  execFileSync('openssl', CERTIFICATE.split(' '), { cwd: dir, stdio: 'pipe' });
  const upstream = { ...dynos, far: await freePort() };
  start('far', NGINX, nginxFar(upstream), LOAD_CORE);
  const proxies: Proxy[] = [];
  for (const { name, command, config } of RIVALS) {
    const own = { small: await freePort(), large: await freePort(), far: await freePort() };
    const pids = [start(name, command, config(own, upstream), PROXY_CORE)];
    await waitFor(name, 10_000, 50, async () => {
      if ((await appRequest(`http://127.0.0.1:${own.far}`, 'small')).status === 200) return true;
      throw new Error(
        `${name} does not serve: ${readFileSync(join(dir, `${name}.log`), 'utf8').slice(0, 1_000)}`,
      );
    });
    const at = (way: Way): Entrance => ({ port: own[way], pids });
    proxies.push({ name, small: at('small'), large: at('large'), far: at('far') });
  }
  return proxies;
}

/** Starts a bare relay in front of a dyno. */
export async function startFloor(
  script: 'floor.ts' | 'body-floor.ts',
  dynoPort: number,
  owner: AsyncDisposableStack,
): Promise<Entrance> {
  const port = await freePort();
  const node = [process.execPath, ...ROUTER_FLAGS, join(import.meta.dirname, script), port, dynoPort];
  const args = ['--pdeathsig', 'KILL', 'taskset', '-c', PROXY_CORE, ...node].map(String);
  const child = spawn('setpriv', args, { detached: true, stdio: ['ignore', 'ignore', 'inherit'] });
  owner.defer(() => void child.kill('SIGKILL'));
  await waitFor(
    'the bare relay',
    10_000,
    50,
    async () => (await appRequest(`http://127.0.0.1:${port}`, 'small')).status === 200,
  );
  return { port, pids: [child.pid ?? 0] };
}

async function freePort(): Promise<number> {
  await using server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  return (server.address() as AddressInfo).port;
}
