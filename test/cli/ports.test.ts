import { expect, test } from 'vitest';
import type { InternalPortResource } from '../../src/api/routing/internal-port.ts';
import { formationOf } from './resources.ts';
import { runKith, type Ran } from './run-kith.ts';
import { StubApi } from './stub-api.ts';

const AT = '/kith/apps/blog/ports';
const PORT: InternalPortResource = {
  app: { id: 'app-id', name: 'blog' },
  type: 'db',
  number: 61_500,
  address: 'kith.internal:61500',
  dynos: { up: 1, wanted: 2 },
  created_at: '2026-01-02T03:04:05.000Z',
};

function kith(stub: StubApi, line: string): Promise<Ran> {
  const env = { KITH_HOST: stub.host, KITH_TOKEN: 'secret', KITH_APP: 'blog' };
  return runKith(line.split(' '), { env });
}

test('ports lists the internal ports of one app or all apps', async () => {
  await using stub = await StubApi.start();
  stub.on(`GET ${AT}`, [PORT]).on('GET /kith/ports', []);
  stub.on('GET /kith/apps/blog/published-ports', []).on('GET /kith/published-ports', []);
  expect((await kith(stub, 'ports')).stdout).toBe(
    'APP   TYPE  ADDRESS              DYNOS UP\n' +
      '────  ────  ───────────────────  ────────\n' +
      'blog  db    kith.internal:61500  1 of 2\n',
  );
  expect((await kith(stub, 'ports --all')).stdout).toBe('No internal ports\n');
  expect(JSON.parse((await kith(stub, 'ports --json')).stdout)).toEqual([PORT]);
  stub.on(`GET ${AT}`, []);
  expect((await kith(stub, 'ports')).stdout).toBe('No internal ports on ⬢ blog\n');
});

test('ports:open prints the address and validates --number', async () => {
  await using stub = await StubApi.start();
  stub.on('GET /apps/blog/formation', []).on(`POST ${AT}`, PORT).on(`DELETE ${AT}/db`, PORT);
  const opened = await kith(stub, 'ports:open db');
  expect(opened.stdout).toBe('db is reachable at kith.internal:61500\n');
  expect(stub.sent(`POST ${AT}`).body).toEqual({ type: 'db', number: null });
  await kith(stub, 'ports:open db --number 61500');
  expect(stub.sent(`POST ${AT}`).body).toEqual({ type: 'db', number: 61_500 });
  const refused = await kith(stub, 'ports:open db --number psql');
  expect(refused.stderr).toContain('Invalid port number "psql"');
  stub.on('GET /apps/blog/formation', [formationOf(), formationOf({ type: 'db' })]);
  expect((await kith(stub, 'ports:open db')).status).toBe(0);
  const unknown = await kith(stub, 'ports:open postgres');
  expect(unknown.status).toBe(0);
  expect(unknown.stderr).toContain('no effect until the app has a process type "postgres". It has: web, db');
  expect((await kith(stub, 'ports:close db')).stdout).toBe('kith.internal:61500 is closed\n');
});

test('ports:publish names a taken port and warns of ufw, and ports lists the range', async () => {
  await using stub = await StubApi.start();
  const at = '/kith/apps/blog/published-ports';
  const range = { type: 'db', protocol: 'udp', port: 53, count: 2, inside: 5353, proxy_protocol: true };
  const port = { ...range, app: PORT.app, dynos: PORT.dynos, state: 'published' };
  const problems = [
    { id: 'published_port_taken', severity: 'warning', message: 'Taken by named', hint: 'Stop it' },
  ];
  stub.on('GET /apps/blog/formation', []).on(`POST ${at}`, { ...port, problems });
  stub.on(`GET ${AT}`, []).on(`GET ${at}`, [port]).on(`DELETE ${at}/udp/53`, port);
  const { stdout, stderr } = await kith(stub, 'ports:publish db 53-54:5353/udp --proxy-protocol');
  expect(stub.sent(`POST ${at}`).body).toEqual(range);
  expect(stdout).toContain('53-54/udp goes to 5353-5354 (PROXY protocol) of db\n');
  expect(stderr).toContain('Taken by named. Stop it');
  expect(stdout + stderr).toContain('bypass ufw');
  expect((await kith(stub, 'ports')).stdout).toContain('53-54/udp');
  expect(JSON.parse((await kith(stub, 'ports --json')).stdout)).toEqual([]);
  expect((await kith(stub, 'ports:unpublish 53/udp')).stdout).toBe('53-54/udp is no longer published\n');
});

test('ports:publish opens no limited port through an agent that would ignore the limit', async () => {
  await using stub = await StubApi.start();
  stub.on('GET /kith/cluster', {});
  const { stderr } = await kith(stub, 'ports:publish db 5432 --allow home');
  expect(stderr).toContain('Cannot limit 5432/tcp');
});
