// @module-tag docker
import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { removeFromEngine } from '../../scripts/lib/host-containers.ts';
import { run } from '../../scripts/lib/kith.ts';
import { answers } from '../cluster/apps.ts';
import { SOON, useCluster } from '../cluster/cluster.ts';
import type { Peer } from '../cluster/peer.ts';
import { Heroku } from '../heroku-cli/heroku.ts';

const SLOW = { timeout: 400_000 };
const APP = 'pushed';
const cluster = useCluster(2, { KITH_RUNTIME: 'docker' });
const ash = cluster.peer('ash');
const birch = cluster.peer('birch');
const heroku = new Heroku(cluster);
const source = join(cluster.dir, 'source');
/** Prefers Debian's Docker client. With a newer one, the Heroku CLI requires the buildx plugin. */
const PATH = `${dirname(process.execPath)}:/usr/bin:${process.env['PATH'] ?? ''}`;

function writeImage(type: string, text: string, command: string): void {
  mkdirSync(join(source, type), { recursive: true });
  writeFileSync(join(source, type, 'index.html'), text);
  const lines = ['FROM scratch', 'COPY busybox /bin/sh', `COPY ${type} /www`, `CMD ${command}`];
  writeFileSync(join(source, `Dockerfile.${type}`), lines.join('\n'));
}

/** Runs `kith` with its own home directory, where Docker saves logins. */
async function kith(peer: Peer, line: string): Promise<string> {
  const env = { ...(await heroku.env(peer)), PATH, KITH_APP: APP, HEROKU_APP: APP };
  return await peer.kith(line.split(' '), { cwd: source, env, isBare: true });
}

beforeAll(() => {
  writeImage('web', 'web one', 'exec httpd -f -p $PORT -h /www');
  writeImage('worker', 'worker one\n', 'cat /www/index.html; exec sleep 3600');
  writeImage('release', 'migrated\n', 'cat /www/index.html');
  copyFileSync('/bin/busybox', join(source, 'busybox'));
});

afterAll(async () => {
  const names = cluster.peers.flatMap(({ api }) =>
    [`${APP}/web`, `${APP}/worker`, `${APP}/release`, 'lender/web', 'lender/release'].map(
      (name) => `${new URL(api).host}/${name}`,
    ),
  );
  cluster.killAll();
  for (const { dir } of cluster.peers) await removeFromEngine(dir);
  await run('docker', ['rmi', ...names]);
}, SLOW.timeout);

test('images pushed to one peer are released at another, each for its process type', SLOW, async () => {
  await kith(ash, `apps:create ${APP} --no-remote`);
  expect(JSON.parse(await kith(ash, 'container:login --json'))).toEqual({ registry: new URL(ash.api).host });
  expect(JSON.parse(await kith(ash, 'container:push --recursive --json'))).toHaveLength(3);
  expect(await kith(birch, 'container:release web worker release')).toContain('migrated');
  await kith(birch, 'ps:scale worker=1');
  await answers(ash, APP, /^web one$/);
  await expect
    .poll(() => kith(ash, 'logs --dyno worker.1'), { ...SOON, interval: 500 })
    .toContain('worker one');
});

test('the Heroku CLI pushes only the new layer to another peer, and releases one type', SLOW, async () => {
  writeFileSync(join(source, 'web', 'index.html'), 'web two');
  await kith(birch, 'heroku container:login');
  const pushed = await kith(birch, 'heroku container:push web --recursive');
  expect(pushed.match(/: (?:Pushed|Layer already exists)$/gm)?.toSorted()).toEqual([
    ': Layer already exists',
    ': Pushed',
  ]);
  await kith(ash, 'heroku container:release web');
  await answers(ash, APP, /^web two$/);
  expect(await kith(ash, 'run --type worker cat /www/index.html')).toContain('worker one');
  expect(await kith(ash, 'container:pull web')).toContain(/sha256:\w{64}(?= size)/.exec(pushed)?.[0]);
});

test(
  "a first release command finds the image's files on web's volume, and a failed one leaves their owner",
  SLOW,
  async () => {
    const release = async (user: number): Promise<string> => {
      const commands = {
        web: 'exec httpd -f -p $PORT -h /usr/share/notes',
        release: 'echo migrated >>/usr/share/notes/index.html',
      };
      for (const [type, command] of Object.entries(commands)) {
        const lines = [
          'FROM scratch',
          'COPY busybox /bin/sh',
          `COPY --chown=${user} worker /usr/share/notes`,
          `USER ${user}`,
          `CMD ${command}`,
        ];
        writeFileSync(join(source, `Dockerfile.${type}`), lines.join('\n'));
      }
      await kith(ash, 'container:push web release --recursive -a lender');
      return await kith(ash, 'container:release web release -a lender');
    };
    await kith(ash, 'apps:create lender --no-remote');
    await kith(ash, 'container:login');
    await kith(ash, 'volumes:create data --peer birch -a lender');
    await kith(ash, 'volumes:mount data web:/usr/share/notes -a lender');
    await release(1234);
    await answers(ash, 'lender', /^worker one\nmigrated\n$/);
    await expect(release(4321)).rejects.toThrow(/release command failed/);
    expect(await kith(ash, 'run -a lender -- stat -c %u /usr/share/notes/index.html')).toContain('1234');
    await answers(ash, 'lender', /^worker one\nmigrated\n$/);
  },
);
