import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import type { ServerResponse } from 'node:http';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { VolumeBackupResource } from '../../src/api/data/volume-backup.ts';
import type { VolumeInfoResource } from '../../src/api/data/volume.ts';
import { tempDir } from '../helpers/temp-dir.ts';
import { NO_LAYOUT } from '../../src/ledger/apps/layout.ts';
import { runKith, type Ran } from './run-kith.ts';
import { StubApi, type Recorded } from './stub-api.ts';

const AT = '/kith/apps/blog/volumes';

const ATTIC = { id: 'attic-id', name: 'attic' };
const BACKUP: VolumeBackupResource = {
  id: '1f0c22ab',
  app: { id: 'app-id', name: 'blog' },
  volume: { id: 'volume-id', name: 'data' },
  bytes: 2 * 1024 ** 2,
  peer: ATTIC,
  held_by: [ATTIC],
  created_at: '2026-01-02T03:04:05.000Z',
};

function volumeOf(patch: Partial<VolumeInfoResource> = {}): VolumeInfoResource {
  return {
    id: 'volume-id',
    name: 'data',
    app: { id: 'app-id', name: 'blog' },
    state: 'ready',
    peer: { id: 'peer-id', name: 'pi' },
    home: { id: 'peer-id', name: 'pi' },
    mount: { type: 'web', path: '/app/data' },
    created_at: '2026-01-02T03:04:05.000Z',
    bytes: 3 * 1024 ** 2,
    doing: null,
    ...patch,
  };
}

function kith(stub: StubApi, line: string): Promise<Ran> {
  const env = { KITH_HOST: stub.host, KITH_TOKEN: 'secret', KITH_APP: 'blog' };
  return runKith(line.split(' '), { env });
}

test("volumes lists each volume's state, peer and mount", async () => {
  await using stub = await StubApi.start();
  stub.on('GET /kith/apps/blog/volume-shares', []);
  stub.on(`GET ${AT}`, [volumeOf(), volumeOf({ name: 'more', state: 'moving', mount: null })]);
  expect((await kith(stub, 'volumes')).stdout).toBe(
    'VOLUME  STATE   PEER  MOUNTED AT\n' +
      '──────  ──────  ────  ─────────────\n' +
      'data    ready   pi    web:/app/data\n' +
      'more    moving  pi\n',
  );
  stub.on(`GET ${AT}`, []);
  expect((await kith(stub, 'volumes')).stdout).toBe('No volumes on ⬢ blog\n');
});

test('volumes:create and volumes:mount report the result and its effect on dynos', async () => {
  await using stub = await StubApi.start();
  stub.on(`POST ${AT}`, volumeOf({ mount: null })).on(`PATCH ${AT}/data`, volumeOf());
  stub.on('GET /kith/apps/blog/layout', NO_LAYOUT);
  expect((await kith(stub, 'volumes:create data --peer pi')).stderr).toContain('done, on pi');
  expect(stub.sent(`POST ${AT}`).body).toEqual({ name: 'data', peer: 'pi' });
  const { stderr } = await kith(stub, 'volumes:mount data web:/app/data');
  expect(stub.sent(`PATCH ${AT}/data`).body).toEqual({ mount: { type: 'web', path: '/app/data' } });
  expect(stderr).toContain('Dynos of web now run only on pi, and stop before their replacements start');
  expect((await kith(stub, 'volumes:mount data /app/data')).stderr).toContain('web:/app/data');
  expect((await kith(stub, 'volumes:mount data run:/app/data')).stderr).toContain(
    'One-off dynos without a --type now run only on pi',
  );
  await kith(stub, 'volumes:unmount data');
  expect(stub.sent(`PATCH ${AT}/data`).body).toEqual({ mount: null });
});

test('volumes:info shows the size, and volumes:move requests a move', async () => {
  await using stub = await StubApi.start();
  stub.on('GET /kith/apps/blog/volume-shares', []);
  stub.on(`GET ${AT}/data`, volumeOf()).on(`POST ${AT}/data/move`, volumeOf());
  expect((await kith(stub, 'volumes:info data')).stdout).toMatch(/Size: +3 MiB/);
  expect((await kith(stub, 'volumes:move data attic')).stderr).toContain('to attic... done');
  expect(stub.sent(`POST ${AT}/data/move`).body).toEqual({ peer: 'attic' });
});

test('volumes:info lists the shares of that volume', async () => {
  await using stub = await StubApi.start();
  const share = { app: { name: 'proxy' }, type: 'web', path: '/srv', read_only: true, volume: volumeOf() };
  stub.on(`GET ${AT}/data`, volumeOf());
  stub.on('GET /kith/apps/blog/volume-shares', [share, { ...share, volume: volumeOf({ id: 'other' }) }]);
  expect((await kith(stub, 'volumes:info data')).stdout).toContain(
    'Shared at:  web:/srv (read-only) of proxy\n',
  );
});

test('volumes:move names the volumes that went along', async () => {
  await using stub = await StubApi.start();
  const peer = { id: 'attic', name: 'attic' };
  const tied = [volumeOf(), volumeOf({ id: 'tied', name: 'tied' })];
  const there = volumeOf({ id: 'there', name: 'there', peer });
  stub.on(`GET ${AT}`, [...tied, there]).on(`POST ${AT}/data/move`, (_request, response) => {
    stub.on(`GET ${AT}`, [...tied.map((volume) => ({ ...volume, peer })), there]);
    response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(volumeOf({ peer })));
  });
  const { stderr } = await kith(stub, 'volumes:move data attic');
  expect(stderr.match(/\w+ moved to .*/g)).toEqual(['tied moved to attic too']);
});

test('volumes:backup never leaves a partial file or overwrites an existing one', async () => {
  await using dir = await tempDir('kith-volumes-');
  await using stub = await StubApi.start();
  const file = join(dir.path, 'data.tar.zst');
  stub.on(`GET ${AT}/data/backup`, (_request, response) => {
    response.writeHead(200, { 'content-length': 10 }).write('half');
    setImmediate(() => response.destroy());
  });
  expect((await kith(stub, `volumes:backup data --output ${file}`)).status).not.toBe(0);
  expect(readdirSync(dir.path)).toEqual([]);
  stub.on(`GET ${AT}/data/backup`, (_request, response) => {
    response.writeHead(200, { 'content-length': 10 }).end('0123456789');
  });
  expect((await kith(stub, `volumes:backup data --output ${file}`)).stderr).toContain(
    `done, 10 B in ${file}`,
  );
  expect(readFileSync(file, 'utf8')).toBe('0123456789');
  expect((await kith(stub, `volumes:backup data --output ${file}`)).stderr).toContain('it already exists');
});

test('volumes:restore and volumes:destroy require confirmation', async () => {
  await using dir = await tempDir('kith-volumes-');
  await using stub = await StubApi.start();
  const file = join(dir.path, 'data.tar.zst');
  writeFileSync(file, '0123456789');
  stub.on(`GET ${AT}/data`, volumeOf());
  stub.on(`PUT ${AT}/data/restore`, volumeOf()).on(`DELETE ${AT}/volume-id`, volumeOf());
  for (const line of [`volumes:restore data ${file}`, 'volumes:destroy data']) {
    expect((await kith(stub, line)).stderr).toContain('nothing was changed');
  }
  expect(stub.asked.filter((asked) => !asked.startsWith('GET'))).toEqual([]);
  await kith(stub, `volumes:restore data ${file} --confirm data`);
  expect(stub.sent(`PUT ${AT}/data/restore`).body).toBe('0123456789');
  await kith(stub, 'volumes:destroy data --confirm data');
  expect(stub.asked).toContain(`DELETE ${AT}/volume-id`);
});

test('stores, lists and restores a backup on a peer', async () => {
  await using stub = await StubApi.start();
  stub.on(`GET ${AT}/data`, volumeOf()).on(`POST ${AT}/data/backups`, BACKUP);
  expect((await kith(stub, 'volumes:backup data --peer attic')).stderr).toContain(
    'done, 2 MiB on attic: 1f0c22ab',
  );
  expect(stub.sent(`POST ${AT}/data/backups`).body).toEqual({ peer: 'attic' });
  expect((await kith(stub, 'volumes:backup data --peer attic --output x')).stderr).toContain('two places');

  stub.on('GET /kith/copies', [{ id: '1f0c22ab' }]).on(`POST ${AT}/data/restore`, volumeOf());
  expect((await kith(stub, 'volumes:restore data 1f0c22ab')).stderr).toContain('nothing was changed');
  await kith(stub, 'volumes:restore data 1f0c22ab --confirm data');
  expect(stub.sent(`POST ${AT}/data/restore`).body).toEqual({ backup: '1f0c22ab' });
});

test('volumes:replicate reports a copy only once it is complete', async () => {
  await using stub = await StubApi.start();
  stub.on('GET /kith/apps/blog/volume-shares', []);
  const common = {
    peer: ATTIC,
    failover: 'manual',
    sent_bytes: null,
    problem: null,
    fails_over: false,
    why_no_failover: null,
  } as const;
  const copying = volumeOf({ live_copy: { ...common, state: 'copying', age_seconds: null } });
  const looks = [copying, volumeOf({ live_copy: { ...common, state: 'current', age_seconds: 10 } })];
  stub.on(`GET ${AT}`, [copying]).on(`PUT ${AT}/data/live-copy`, { ...copying, tied: [] });
  stub.on('GET /kith/apps/app-id/volumes', (_: Recorded, response: ServerResponse) => {
    response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(looks.splice(0, 1)));
  });
  for (const flag of ['--no-wait', '--failover manual'])
    expect((await kith(stub, `volumes:replicate data ${flag}`)).stdout).toContain('copying to attic');
  expect((await kith(stub, 'volumes:replicate data')).stdout).toContain('on attic, 10s old');
});
