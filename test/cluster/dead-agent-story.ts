/* Only a host's agent fails, while its router and dynos run on. A person takes its data over. */
import { mkdirSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { expect, test } from 'vitest';
import { textOrEmpty } from '../../agent/lib/files/text-or-empty.ts';
import { accepts } from '../../agent/lib/processes/accepts.ts';
import { listProcesses } from '../../agent/lib/processes/process-tree.ts';
import { readOrders } from '../../agent/network/router/stops/order-files.ts';
import type { VolumeResource } from '../../src/api/data/volume.ts';
import type { ServerStatus } from '../../src/api/servers/status-types.ts';
import { answers, deploy, formationMet } from './apps.ts';
import { inviteOf, type Cluster } from './cluster.ts';
import type { Peer } from './peer.ts';

const LONG = { timeout: 600_000 };
const PATIENT = { timeout: 240_000, interval: 500 };
/** `/add/NAME` adds a note. Every answer lists them all. */
const NOTES = `import os, signal
from http.server import BaseHTTPRequestHandler, HTTPServer

class Notes(BaseHTTPRequestHandler):
    def do_GET(self):
        if self.path.startswith('/add/'):
            open('data/' + self.path[5:], 'w').close()
        self.send_response(200)
        self.end_headers()
        self.wfile.write(' '.join(sorted(os.listdir('data'))).encode())

signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
HTTPServer(('0.0.0.0', int(os.environ['PORT'])), Notes).serve_forever()
`;

const volumeAt = async (peer: Peer) => (await peer.call<VolumeResource[]>('/kith/apps/notes/volumes'))[0];
const serverAt = (peer: Peer) => peer.call<ServerStatus>('/kith/providers/kith-postgresql/status');
const doctorAt = async (peer: Peer) => (await peer.tryKith(['doctor', '--json'])).stdout;
const misses = (peer: Peer, lost: Peer) =>
  expect
    .poll(async () => (await peer.peers()).find(({ id }) => id === lost.id)?.state, PATIENT)
    .toMatch(/down|gone/);
const isAnyProcess = (file: string, text: string) =>
  listProcesses().some(({ pid }) => textOrEmpty(`/proc/${pid}/${file}`).includes(text));

/** @param cluster has two hosts */
export function testDeadAgents(cluster: Cluster, cutPower: (peer: Peer) => unknown): void {
  const [ash, birch] = [cluster.peer('ash'), cluster.peer('birch')];
  const mark = basename(cluster.dir);
  const usesVolume = (peer: Peer) => isAnyProcess('mountinfo', `${mark}/${peer.name}/volumes/`);

  test(
    'an app, its volume and its database run on one host, and have copies on the other',
    LONG,
    async () => {
      const source = join(cluster.dir, 'notes');
      mkdirSync(source);
      const stick = `python3 -c 'import signal; signal.pause()' stick-${mark}`;
      writeFileSync(join(source, 'Procfile'), `web: python3 notes.py\nstick: ${stick}\n`);
      writeFileSync(join(source, 'notes.py'), NOTES);
      await ash.kith(['apps:create', 'notes', '--no-remote', '--buildpack', 'procfile']);
      await ash.kith(['volumes:create', 'data', '--peer', 'ash', '-a', 'notes']);
      await ash.kith(['volumes:mount', 'data', 'web:/app/data', '-a', 'notes']);
      await ash.kith(['addons:create', 'kith-postgresql', '--wait', '-a', 'notes']);
      await deploy(ash, 'notes', source);
      await answers(ash, 'notes', /first/, '/add/first');
      await expect.poll(() => serverAt(birch), PATIENT).toMatchObject({ follower: { in_sync: true } });
      await ash.kith(['pg:switch', '--peer', 'ash']);
      await expect.poll(() => serverAt(birch), PATIENT).toMatchObject({ follower: { in_sync: true } });
      await expect.poll(() => volumeAt(birch), PATIENT).toMatchObject({ live_copy: { state: 'current' } });
      await ash.kith(['volumes:replicate', 'data', '--verify', '-a', 'notes']);
    },
  );

  test('a takeover stops the app and the database on a host whose agent has died', LONG, async () => {
    ash.agent.signalAgent('SIGKILL');
    await misses(birch, ash);
    await answers(ash, 'notes', /late/, '/add/late');
    expect(usesVolume(ash)).toBe(true);
    await birch.kith(['peers:recover', 'ash', '--confirm', 'ash']);
    expect(usesVolume(ash)).toBe(false);
    await answers(birch, 'notes', /^first second$/, '/add/second');
    expect(await serverAt(birch)).toMatchObject({
      accepts_writes: true,
      primary: { peer: { id: birch.id } },
    });
    await birch.kith(['volumes:move', 'data', '--peer', 'birch', '-a', 'notes']);
    await birch.kith(['pg:switch', '--peer', 'birch']);
  });

  test('the old host starts neither of them after a reboot, even if it reaches nobody', LONG, async () => {
    await Promise.all([cutPower(ash), cutPower(birch)]);
    await ash.start();
    await expect.poll(() => doctorAt(ash), PATIENT).toMatch(/stopped for a takeover.*peers:recover birch/);
    expect((await ash.tryKith(['run', '-a', 'notes', '--type', 'web', '--', 'true'])).stderr).toContain(
      'takeover',
    );
    expect(usesVolume(ash)).toBe(false);
  });

  test('a person can let the old host go on, and its files are kept when the hosts meet', LONG, async () => {
    await misses(ash, birch);
    expect((await ash.tryKith(['doctor'])).stdout).toContain('kith peers:recover birch');
    expect(await ash.kith(['peers:recover', 'birch', '--confirm', 'birch'])).toContain(
      'goes on with its files',
    );
    expect(await serverAt(ash)).toMatchObject({ accepts_writes: true });
    await answers(ash, 'notes', /^first late$/);
    await birch.start();
    await answers(ash, 'notes', /^first second$/);
    await expect.poll(() => doctorAt(birch), PATIENT).toContain('volume_copy_kept');
    for (const { dir } of [ash, birch]) await expect.poll(() => readOrders(dir), PATIENT).toEqual([]);
  });

  test(
    'a stalled host of three stops all its dynos and refuses visitors once it is replaced',
    LONG,
    async () => {
      const cedar = cluster.stranger('cedar');
      await cedar.start({ args: ['--join', await inviteOf(ash)] });
      await ash.kith(['ps:pin', 'stick', 'birch', '-a', 'notes']);
      await ash.kith(['ps:scale', 'stick=1', '-a', 'notes']);
      await formationMet(cedar, 'notes', 2);
      await expect
        .poll(() => volumeAt(cedar), PATIENT)
        .toMatchObject({ peer: { id: birch.id }, live_copy: { fails_over: true } });
      await expect.poll(() => serverAt(cedar), PATIENT).toMatchObject({ follower: { in_sync: true } });
      birch.agent.signalAgent('SIGSTOP');
      for (const peer of [ash, cedar]) await misses(peer, birch);
      const runs = () => [usesVolume(birch), isAnyProcess('cmdline', `stick-${mark}`)];
      expect(runs()).toEqual([true, true]);
      // The stalled host's router has never heard of this one.
      const elm = cluster.stranger('elm');
      await elm.start({ args: ['--join', await inviteOf(ash)] });
      await misses(elm, birch);
      expect((await elm.tryKith(['peers:recover', 'birch'])).stderr).toMatch(/still runs.*notes/);
      await cedar.kith(['peers:replace', 'birch', '--confirm', 'birch']);
      expect(runs()).toEqual([false, false]);
      await answers(cedar, 'notes', /^first second$/);
      const port = Number(new URL(birch.agent.ready.http).port);
      await expect.poll(() => accepts({ host: '127.0.0.1', port }), PATIENT).toBe(false);
      await Promise.all([cedar, elm].map(cutPower));
    },
  );
}
