// @module-tag bubblewrap
// @module-tag python
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { VolumeResource } from '../../src/api/data/volume.ts';
import type { FileSourcesResource } from '../../src/api/files/file-types.ts';
import { eventually } from '../helpers/eventually.ts';
import { deploy, formationMet } from './apps.ts';
import { NO_POLICY, useCluster, WAIT_MS } from './cluster.ts';
import type { Peer } from './peer.ts';

const TEST = { timeout: 480_000 };
const WITHIN = { withinMs: 2 * WAIT_MS, everyMs: 300 };
const APP = 'notes';
// The tests place the copies and promote them by hand.
const cluster = useCluster(3, NO_POLICY);
const ash = cluster.peer('ash');
const birch = cluster.peer('birch');
const cedar = cluster.peer('cedar');

/** Each request adds a file to one volume and its row to the other. The response counts the rows that have their file. */
const SERVER = `import os, signal, sqlite3, uuid
from http.server import BaseHTTPRequestHandler, HTTPServer

db = sqlite3.connect('/app/data/notes.db', isolation_level=None)
db.execute('pragma journal_mode=wal')
db.execute('create table if not exists notes (file)')

class Notes(BaseHTTPRequestHandler):
    def do_GET(self):
        if self.headers['user-agent'] == 'kith-release-check':
            return self.send_error(404)
        file = '/app/files/' + uuid.uuid4().hex
        open(file, 'w').close()
        db.execute('insert into notes values (?)', [file])
        body = str(sum(os.path.exists(file) for file, in db.execute('select file from notes'))).encode()
        self.send_response(200)
        self.send_header('content-length', str(len(body)))
        self.end_headers()
        self.wfile.write(body)

signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
HTTPServer(('0.0.0.0', int(os.environ['PORT'])), Notes).serve_forever()
`;

/** Adds a note once the app runs on this host. */
async function addOn(host: Peer): Promise<number> {
  await volumesAre(host, ({ peer, state }) => peer.id === host.id && state === 'ready');
  await formationMet(host, APP, 1, (dynos) => dynos.every(({ peer }) => peer.id === host.id));
  return eventually(async () => {
    const { status, body } = await host.request(APP);
    return status === 200 ? Number(body) : null;
  }, WITHIN);
}

async function volumesAre(peer: Peer, isSo: (volume: VolumeResource) => boolean): Promise<void> {
  await eventually(async () => {
    const volumes = await peer.call<readonly VolumeResource[]>(`/kith/apps/${APP}/volumes`);
    if (volumes.length === 2 && volumes.every(isSo)) return true;
    throw new Error(JSON.stringify(volumes));
  }, WITHIN);
}

/** Waits until the holder reports an instant from after this call. Its report may be a few seconds old. */
async function copiedTo(holder: Peer): Promise<void> {
  const since = performance.now() + 2_000;
  await volumesAre(
    holder,
    ({ live_copy: copy }) =>
      copy?.peer?.id === holder.id && (copy.age_seconds ?? Infinity) * 1_000 < performance.now() - since,
  );
}

function sourceAt(peer: Peer, kind: string): Promise<string> {
  return eventually(async () => {
    const { sources } = await peer.call<FileSourcesResource>('/kith/file-sources');
    const found = sources.find((each) => each.kind === kind && each.volume === 'data');
    return found === undefined ? null : `/kith/file-sources/${found.id}`;
  }, WITHIN);
}

/** Makes the volumes' host their home, so that they do not return during a later test. */
const keepOn = (host: Peer) => host.kith(['volumes:move', 'data', '--peer', host.name, '-a', APP]);

const trashAt = (peer: Peer): readonly string[] => readdirSync(join(peer.dir, 'volumes', '.trash'));

test('a drain moves both volumes of a dyno to their live copies, and loses nothing', TEST, async () => {
  const dir = join(cluster.dir, APP);
  mkdirSync(dir);
  writeFileSync(join(dir, 'Procfile'), 'web: python3 server.py\n');
  writeFileSync(join(dir, 'server.py'), SERVER);
  await ash.kith(['apps:create', APP]);
  for (const name of ['data', 'files']) {
    await ash.kith(['volumes:create', name, '--peer', 'ash', '-a', APP]);
    await ash.kith(['volumes:mount', name, `web:/app/${name}`, '-a', APP]);
  }
  await deploy(ash, APP, dir);
  await ash.kith(['volumes:replicate', 'data', '--peer', 'birch', '-a', APP]);
  expect(await addOn(ash)).toBe(1);

  await ash.kith(['peers:drain', 'ash']);
  expect(await addOn(birch)).toBe(2);
  expect(await ash.kith(['volumes:info', 'files', '-a', APP])).toMatch(/Home: +ash/);
  expect((await ash.tryKith(['doctor'])).stdout).toContain(`kith volumes:move data birch -a ${APP}`);
  await keepOn(birch);
  await volumesAre(ash, ({ home }) => home?.id === birch.id);
  await ash.kith(['peers:drain', 'ash', '--off']);
  await copiedTo(ash);
  expect(trashAt(ash)).toEqual([]);
  await ash.kith(['volumes:replicate', 'data', '--verify', '-a', APP]);
});

test("a move's answer names the new host of the live copy", TEST, async () => {
  for (const [to, holder] of [
    [ash, birch],
    [birch, ash],
  ] as const) {
    const moved = await cedar.json(['volumes:move', 'data', '--peer', to.name, '-a', APP]);
    expect(moved).toMatchObject({ peer: { id: to.id }, live_copy: { peer: { id: holder.id } } });
    await copiedTo(holder);
  }
});

test(
  'one command promotes the live copies but no backup, and the old host keeps its folders',
  TEST,
  async () => {
    const recover = ['peers:recover', 'birch', '--confirm', 'birch'];
    await ash.kith(['apps:create', 'plain']);
    await ash.kith(['volumes:create', 'lone', '--peer', 'birch', '-a', 'plain']);
    await ash.kith(['volumes:backup', 'lone', '--peer', 'ash', '-a', 'plain']);
    expect((await ash.tryKith(recover)).stderr).toContain('it is alive');
    birch.kill();
    await eventually(
      async () => (await ash.peers()).some(({ id, state }) => id === birch.id && state !== 'alive'),
      WITHIN,
    );
    for (const command of ['peers:recover', 'peers:replace'])
      expect((await ash.tryKith([command, 'birch'])).stderr).toMatch(/really off.*will be missing/s);
    await volumesAre(ash, ({ peer }) => peer.id === birch.id);
    for (const host of [cedar, ash])
      expect(await host.tryKith(recover)).toMatchObject({
        status: 1,
        stdout: expect.stringMatching(/(now uses its live copy on "ash".*){2}/s),
        stderr: expect.stringContaining('To return to that backup, run `kith volumes:recover lone -a plain`'),
      });
    await ash.kith(['volumes:recover', 'lone', '-a', 'plain']);
    expect(await ash.json(recover)).toMatchObject({ failures: [] });
    expect(await addOn(ash)).toBe(3);
    expect(await ash.kith(['events', '-a', APP])).toMatch(/volume data on ash took over from birch.*lacks/);
    const removal = async (): Promise<string> => (await ash.tryKith(['peers:remove', 'birch'])).stderr;
    expect(await removal()).toMatch(/may still have writes of .*"plain".*only on its disk/);
    await keepOn(ash);
    await birch.start();
    await eventually(
      async () => (await ash.tryKith(['doctor', '--json'])).stdout.split('"volume_copy_kept"').length === 4,
      WITHIN,
    );
    expect((await removal()).match(/has kept data of .+backups:download/g)).toHaveLength(3);
  },
);

test('the file browser restores a database that was set aside, with its journal', TEST, async () => {
  const source = await sourceAt(cedar, 'kept');
  const body = JSON.stringify({ path: 'notes.db', into: { app: APP, name: 'data' } });
  await cedar.call(`${source}/restore`, { method: 'POST', body });
  // The third note came after the failover.
  expect(await addOn(ash)).toBe(3);
});

test('with --failover auto, the app follows its files to another host by itself', TEST, async () => {
  await ash.kith(['volumes:replicate', 'data', '--peer', 'cedar', '--failover', 'auto', '-a', APP]);
  await volumesAre(cedar, ({ live_copy: copy }) => copy?.peer?.id === cedar.id && copy.fails_over);
  const source = await sourceAt(ash, 'volume');
  const upload = ash.call(`${source}/content?path=last&replaces=any`, { method: 'PUT', body: 'words' });
  expect(await upload).toEqual({ warnings: [] });
  ash.kill();
  expect(await addOn(cedar)).toBe(4);
  expect(await cedar.call(`${source}/text?path=last`)).toMatchObject({ base64: btoa('words') });
});

test(
  'a host that sees no majority overrules the others only with --force, and warns even then',
  TEST,
  async () => {
    await cedar.kith(['volumes:create', 'far', '--peer', 'birch', '-a', 'plain']);
    await cedar.kith(['volumes:backup', 'far', '--peer', 'cedar', '-a', 'plain']);
    birch.kill();
    await eventually(
      async () => (await cedar.tryKith(['doctor'])).stdout.includes('sees only 1 of 3'),
      WITHIN,
    );
    for (const line of [
      'peers:recover ash --confirm ash',
      'peers:replace birch --confirm birch',
      'peers:remove birch --confirm birch',
      'volumes:recover far -a plain',
    ])
      expect(await cedar.tryKith(line.split(' '))).toMatchObject({
        status: expect.toBeOneOf([1, 2]),
        stderr: expect.stringMatching(/splits the cluster.*Cannot .*cut off.*--force/s),
      });
    expect(await cedar.tryKith(['peers:replace', 'birch', '--confirm', 'birch', '--force'])).toMatchObject({
      status: 0,
      stderr: expect.stringContaining('splits the cluster'),
    });
  },
);
