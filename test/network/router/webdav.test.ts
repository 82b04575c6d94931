import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmod, mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { eventually } from '../../helpers/eventually.ts';
import { freePort } from '../../helpers/free-port.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { send } from './helpers/client.ts';
import { httpDyno } from './helpers/dynos.ts';
import { HOST, PATIENT, routeApp, startRouter, tableOf, target } from './helpers/test-router.ts';

const SERVERS = {
  nginx: {
    refusal: 400,
    args: (dir: string) => ['-p', dir, '-e', 'stderr', '-c', 'server.conf'],
    config: (dir: string, port: number) => `
      daemon off; master_process off; pid pid; events {}
      http {
        ${['client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'].map((kind) => `${kind}_temp_path ${kind};`).join(' ')}
        access_log off;
        server { listen 127.0.0.1:${port}; root ${dir}/files; dav_methods PUT COPY MOVE; }
      }`,
  },
  apache2: {
    refusal: 502,
    args: (dir: string) => ['-X', '-d', dir, '-f', 'server.conf'],
    config: (dir: string, port: number) => `
      ${['mpm_event', 'authz_core', 'dav', 'dav_fs'].map((name) => `LoadModule ${name}_module /usr/lib/apache2/modules/mod_${name}.so`).join('\n')}
      ServerName localhost
      Listen 127.0.0.1:${port}
      User #65534
      Group #65534
      PidFile pid
      ErrorLog errors
      DavLockDB ${dir}/files/.locks
      DocumentRoot ${dir}/files
      <Location />
        Dav On
      </Location>`,
  },
};

const TRUSTING = { trustProxy: ['127.0.0.1'] };
const routers = await Promise.all([startRouter(PATIENT, TRUSTING), startRouter(PATIENT, TRUSTING)]);
afterAll(() => Promise.all(routers.map((router) => router[Symbol.asyncDispose]())));

async function routeTo(port: number): Promise<void> {
  const [own, other] = routers;
  const local = target({ port, peer: own.peer });
  const remote = { ...local, local: false, port: own.handle.proxyPort };
  const members = [own.peer, other.peer];
  await own.handle.setTable(tableOf(routeApp([local]), { members, self: own.peer }));
  await other.handle.setTable(tableOf(routeApp([remote]), { members, self: other.peer }));
}

async function transfer(port: number, method: string, path: string, to: string): Promise<number> {
  const headers = { 'x-forwarded-proto': 'https', 'content-length': 0, destination: `https://${to}` };
  return (await send(port, { method, path, headers })).status;
}

test.each(['nginx', 'apache2'] as const)(
  '%s moves and copies files behind TLS',
  { tags: ['php'] },
  async (name) => {
    const { refusal, args, config } = SERVERS[name];
    const [dir, port] = [await tempDir('kith-dav-'), await freePort()];
    await mkdir(join(dir.path, 'files'));
    await Promise.all([dir.path, join(dir.path, 'files')].map((path) => chmod(path, 0o777)));
    await writeFile(join(dir.path, 'server.conf'), config(dir.path, port));
    const env = { PATH: `${process.env['PATH']}:/usr/sbin` };
    const server = spawn(name, args(dir.path), { env, stdio: 'ignore' });
    const exited = once(server, 'exit');
    onTestFinished(async () => {
      server.kill('SIGKILL');
      await exited;
      await dir[Symbol.asyncDispose]();
    });
    await eventually(
      async () => (await send(port, { method: 'PUT', path: '/a', body: 'text' })).status < 300,
    );
    expect(await transfer(port, 'COPY', '/a', `${HOST}/b`)).toBe(refusal);
    await routeTo(port);
    for (const { handle } of routers) {
      const [door, moved] = [handle.httpPort, `/moved%20${handle.httpPort}`];
      expect(await transfer(door, 'COPY', '/a', `${HOST}/b`)).toBeLessThan(300);
      expect(await transfer(door, 'MOVE', '/b', HOST + moved)).toBeLessThan(300);
      expect([(await send(door, { path: moved })).body, (await send(door, { path: '/b' })).status]).toEqual([
        'text',
        404,
      ]);
      expect(await transfer(door, 'MOVE', '/a', 'other.example.com/b')).toBe(refusal);
    }
  },
);

test('an app that accepts https gets the request once, and one that refuses both schemes gets it twice', async () => {
  const seen: unknown[] = [];
  await using dyno = await httpDyno(({ url, headers }, response) => {
    seen.push(headers['destination']);
    response.writeHead(Number(url?.slice(1))).end();
  });
  await routeTo(dyno.port);
  for (const status of [201, 502])
    expect(await transfer(routers[0].handle.httpPort, 'MOVE', `/${status}`, `${HOST}/b`)).toBe(status);
  expect(seen).toEqual([`https://${HOST}/b`, `https://${HOST}/b`, `http://${HOST}/b`]);
});
