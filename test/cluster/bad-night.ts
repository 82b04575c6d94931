/* Eight ordinary incidents, followed by 50,000 lines, a restart and a dead host. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, statfsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { EventRow } from '../../src/api/monitoring/event.ts';
import { eventually } from '../helpers/eventually.ts';
import { answers, deploy, formationMet } from './apps.ts';
import { inviteOf, type Cluster } from './cluster.ts';
import type { Peer } from './peer.ts';

export const NIGHT_MS = 1_500_000;
/** A customer's data, which statements contain and logs must not. */
export const CARD = '4111-2222-3333';
const PATIENT = { withinMs: 600_000, everyMs: 3_000 };
const APP = `import itertools, os, subprocess, time, traceback
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

turns, hoard = itertools.count(), []
SQL = {
    '/install': 'CREATE TABLE orders (card text)',
    '/migrate': 'BEGIN; LOCK TABLE orders; SELECT pg_sleep(25); COMMIT',
    '/order': "INSERT INTO orders VALUES ('${CARD}')",
    '/report': "SELECT pg_sleep(15), count(*) AS turnover FROM orders WHERE card <> '${CARD}'",
}

def serve(path):
    if path in SQL:
        subprocess.run(['psql', os.environ['DATABASE_URL'], '-c', SQL[path]], capture_output=True)
    if path == '/basket':
        return {}['voucher']
    if path == '/rates' and next(turns) % 8 < 5:
        raise TimeoutError('the bank does not answer')
    if path == '/browse':
        print('\\n'.join(f'Showed product {next(turns)}' for _ in range(250)))
    if path == '/send':
        print('Fatal: the mail queue is damaged')
        os._exit(3)
    while path == '/resize' and len(hoard) < 48:
        print('Decoding panorama.tiff')
        hoard.append(b'x' * 2**25)
        time.sleep(0.3)

class Handler(BaseHTTPRequestHandler):
    def do_GET(self):
        try:
            serve(self.path)
            self.send_response_only(200)
        except Exception:
            traceback.print_exc()
            self.send_response_only(500)
        self.end_headers()

ThreadingHTTPServer(('0.0.0.0', int(os.environ['PORT'])), Handler).serve_forever()
`;

/**
 * @param cluster has the hosts ash and birch. Birch ends up dead
 * @param cleanUp gets what removes the third host and its disk
 * @returns that third host, where none of the apps ran
 */
export async function playBadNight(cluster: Cluster, cleanUp: DisposableStack): Promise<Peer> {
  const [ash, birch, cedar] = [cluster.peer('ash'), cluster.peer('birch'), cluster.stranger('cedar')];
  await installApps(cluster);
  sh(
    cedar,
    'mkdir "$0"; truncate -s 32G "$0.img"; mkfs.ext4 -q -m0 -N 20000 -E lazy_journal_init=1 "$0.img"',
  );
  sh(cedar, 'mount -o loop,noinit_itable "$0.img" "$0"; rmdir "$0/lost+found"');
  cleanUp.defer(() => sh(cedar, 'umount -l "$0"'));
  cleanUp.defer(() => cedar.kill());
  await cedar.start({ args: ['--join', await inviteOf(ash)] });
  await ash.request('shop', '/basket');
  await Promise.all([
    fillDisk(cedar),
    failRequests(ash),
    strainDatabase(ash),
    failJob(ash),
    ash.request('photos', '/resize').then(() => recorded(ash, /photos.*memory|memory.*photos/)),
    ash.request('mail', '/send').then(() => recorded(ash, /mail queue/)),
  ]);
  for (let page = 0; page < 200; page += 1) await ash.request('shop', '/browse');
  await ash.stop();
  await ash.start();
  await answers(cedar, 'shop', /^$/);
  birch.kill();
  await eventually(
    async () => (await cedar.peers()).some(({ id, state }) => id === birch.id && /down|gone/.test(state)),
    PATIENT,
  );
  return cedar;
}

async function installApps(cluster: Cluster): Promise<void> {
  const ash = cluster.peer('ash');
  const source = join(cluster.dir, 'source');
  mkdirSync(source);
  writeFileSync(join(source, 'Procfile'), 'web: python3 -u app.py\n');
  writeFileSync(join(source, 'app.py'), APP);
  const hosts = { shop: 'ash', till: 'ash', photos: 'birch', mail: 'birch' };
  await Promise.all(
    Object.entries(hosts).map(async ([app, host]) => {
      await ash.kith(['apps:create', app, '--no-remote', '--buildpack', 'procfile']);
      if (app === 'shop') await ash.kith(['addons:create', 'kith-postgresql', '--wait', '-a', app]);
      await deploy(ash, app, source);
      await ash.kith(['ps:pin', 'web', host, '-a', app]);
      await formationMet(ash, app, 1, ([dyno]) => dyno?.peer.name === host);
    }),
  );
}

async function fillDisk(host: Peer): Promise<void> {
  await host.kith(['apps:create', 'camera', '--no-remote']);
  await host.kith(['volumes:create', 'recordings', '--peer', host.name, '-a', 'camera']);
  await host.kith(['volumes:replicate', 'recordings', '--off', '-a', 'camera']);
  const { bavail, blocks, bsize } = statfsSync(host.dir);
  sh(host, `cd "$0"/volumes/*/; fallocate -l ${Math.floor(bavail - 0.03 * blocks) * bsize} night.mp4`);
  await recorded(host, /disk.*recordings/);
  sh(host, 'rm "$0"/volumes/*/night.mp4');
}

async function failRequests(host: Peer): Promise<void> {
  let path = '/rates';
  using _ = setInterval(() => void host.request('till', path), 500);
  await recorded(host, /app_errors/);
  path = '/';
  await recorded(host, /(?=.*app_errors).*"ended_at":"/);
}

async function strainDatabase(host: Peer): Promise<void> {
  await host.request('shop', '/install');
  const migration = host.request('shop', '/migrate');
  // The first orders may come before the lock.
  using _ = setInterval(() => void host.request('shop', '/order'), 4_000);
  await migration;
  await recorded(host, /\block\b/);
  await host.request('shop', '/report');
  await recorded(host, /turnover/);
}

async function failJob(host: Peer): Promise<void> {
  await host.kith(['schedule:add', '0 3 1 1 *', 'cat /app/prices.csv', '-a', 'shop']);
  const [job] = await host.json<{ id: string }[]>(['schedule', '-a', 'shop']);
  await host.tryKith(['schedule:run', `${job?.id}`, '-a', 'shop']);
  await recorded(host, /No such file/);
}

function recorded(host: Peer, pattern: RegExp): Promise<unknown> {
  return eventually(async () => {
    const { events } = await host.call<{ events: EventRow[] }>('/kith/events?type=incident');
    if (events.some((event) => pattern.test(JSON.stringify(event)))) return true;
    throw new Error(`No incident matches ${pattern}: ${events.map(({ message }) => message).join('; ')}`);
  }, PATIENT);
}

function sh(host: Peer, script: string): void {
  execFileSync('sh', ['-ec', script, host.dir], { stdio: 'pipe' });
}
