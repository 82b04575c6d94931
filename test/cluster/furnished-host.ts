/* A host that uses most features, so that its data directory has most kinds of files. */
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer, type AddressInfo } from 'node:net';
import { join } from 'node:path';
import type { VolumeResource } from '../../src/api/data/volume.ts';
import { eventually } from '../helpers/eventually.ts';
import { answers, deploy, writeApp } from './apps.ts';
import { WAIT_MS, type Cluster } from './cluster.ts';
import type { Peer } from './peer.ts';
import { Repo } from './repo.ts';
import { writeVisitsApp } from './visits-app.ts';

/** Each request adds a file to the volume. The response counts the files. */
const NOTES = `import os, signal, uuid
from http.server import BaseHTTPRequestHandler, HTTPServer

class Notes(BaseHTTPRequestHandler):
    def do_GET(self):
        with open('/app/data/' + uuid.uuid4().hex, 'w') as file:
            file.write('a note')
        body = str(len(os.listdir('/app/data'))).encode()
        self.send_response(200)
        self.send_header('content-length', str(len(body)))
        self.end_headers()
        self.wfile.write(body)

signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
HTTPServer(('0.0.0.0', int(os.environ['PORT'])), Notes).serve_forever()
`;

/**
 * Ash runs `blog`, `shop` with its database, and `notes` with its volume. It also has the live copy of `wiki`, which
 * runs on birch.
 * @returns the repository of `blog`
 */
export async function furnishHost(cluster: Cluster, cleanUp: DisposableStack): Promise<Repo> {
  const [ash, birch] = [cluster.peer('ash'), cluster.peer('birch')];
  const drain = createServer((socket) => socket.on('error', () => undefined).resume()).listen(0, '127.0.0.1');
  cleanUp.defer(() => drain.close());
  await once(drain, 'listening');
  const [blog] = await Promise.all([
    addBlog(ash, join(cluster.dir, 'blog'), (drain.address() as AddressInfo).port),
    addShop(ash, join(cluster.dir, 'shop')),
    addNotes(ash, birch, 'notes', join(cluster.dir, 'notes')),
    addNotes(birch, ash, 'wiki', join(cluster.dir, 'wiki')),
  ]);
  const schedule = ['backups:schedule', 'volume', 'data', '--to', 'ash', '-a', 'notes'];
  await ash.kith(['backups:run', (await ash.json<{ id: string }>(schedule)).id]);
  return blog;
}

/** Waits until the volume's live copy has an instant from after this call. */
export async function liveCopyCatchesUp(holder: Peer, app: string): Promise<void> {
  // The holder's report may be a few seconds old.
  const since = performance.now() + 2_000;
  await eventually(
    async () => {
      const [volume] = await holder.call<readonly VolumeResource[]>(`/kith/apps/${app}/volumes`);
      if ((volume?.live_copy?.age_seconds ?? Infinity) * 1_000 < performance.now() - since) return true;
      throw new Error(`"${app}" has the live copy ${JSON.stringify(volume?.live_copy)}`);
    },
    { withinMs: WAIT_MS, everyMs: 500 },
  );
}

async function addBlog(host: Peer, source: string, drainPort: number): Promise<Repo> {
  const kith = (...words: string[]): Promise<string> => host.kith([...words, '-a', 'blog']);
  await host.kith(['apps:create', 'blog', '--no-remote', '--buildpack', 'procfile']);
  await kith('config:set', 'GREETING=hello');
  await kith('drains:add', `syslog://127.0.0.1:${drainPort}`);
  const repo = await Repo.create(writeApp(source), {});
  await repo.push(host, 'blog');
  await kith('ps:pin', 'web', host.name);
  const job = await host.json<{ id: string }>(['schedule:add', '@yearly', 'echo report', '-a', 'blog']);
  await kith('schedule:run', job.id);
  return repo;
}

async function addShop(host: Peer, source: string): Promise<void> {
  await host.kith(['apps:create', 'shop', '--no-remote', '--buildpack', 'procfile']);
  await host.kith(['addons:create', 'kith-postgresql', '--wait', '-a', 'shop']);
  await deploy(host, 'shop', writeVisitsApp(source));
  await host.kith(['ps:pin', 'web', host.name, '-a', 'shop']);
}

async function addNotes(writer: Peer, holder: Peer, app: string, source: string): Promise<void> {
  mkdirSync(source);
  writeFileSync(join(source, 'Procfile'), 'web: python3 server.py\n');
  writeFileSync(join(source, 'server.py'), NOTES);
  await writer.kith(['apps:create', app, '--no-remote', '--buildpack', 'procfile']);
  await writer.kith(['volumes:create', 'data', '--peer', writer.name, '-a', app]);
  await writer.kith(['volumes:mount', 'data', 'web:/app/data', '-a', app]);
  await deploy(writer, app, source);
  await writer.kith(['volumes:replicate', 'data', '--peer', holder.name, '-a', app]);
  await answers(writer, app, /^\d+$/);
  await liveCopyCatchesUp(holder, app);
}
