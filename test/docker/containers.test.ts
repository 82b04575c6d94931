// @module-tag docker
import { readdir, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { connectEngine } from '../../agent/lib/docker/engine.ts';
import { answers, formationMet } from '../cluster/apps.ts';
import { WAIT_MS } from '../cluster/cluster.ts';
import { useSharedCluster } from '../cluster/shared-cluster.ts';
import { eventually } from '../helpers/eventually.ts';
import { startRegistry, type ImageSpec } from '../helpers/images.ts';

const SLOW = { timeout: 300_000 };
const APP = 'wiki';
const DATA = '/var/lib/wiki/data';
const cluster = useSharedCluster('docker');
const ash = cluster.peer('ash');

/** Must be process 1 like s6-overlay, and prepares its data as root like PostgreSQL. */
const INIT = `#!/bin/sh -e
[ $$ = 1 ]
trap 'echo stopped by QUIT; exit' QUIT
cd ${DATA}
[ -e tool ] || { touch tool; chown 70:71 tool; chmod 4755 tool; }
echo $(stat -c '%n=%u:%g:%a' . seed tool) $(cat /run/secrets/word) >index.html
su app -c "$*" &
wait
`;

const IMAGE: ImageSpec = {
  files: {
    init: INIT,
    [`${DATA}/`]: { uid: 999, gid: 999, mode: 0o700 },
    [`${DATA}/seed`]: { content: 'first', uid: 999, gid: 5, mode: 0o640 },
  },
  config: {
    Entrypoint: ['/init'],
    Cmd: ['httpd', '-f', '-p', '80', '-h', DATA],
    ExposedPorts: { '22/tcp': {}, '80/tcp': {} },
    Volumes: { [DATA]: {}, '/notes': {} },
    StopSignal: 'SIGQUIT',
    Labels: { 'kith.attached': 'yes' },
  },
};

const kith = (command: string, ...words: string[]) => ash.kith([command, '-a', APP, ...words]);
const until = (holds: () => Promise<boolean>) => eventually(holds, { withinMs: WAIT_MS, everyMs: 500 });
const logged = (text: string) => until(async () => (await kith('logs')).includes(text));

async function mountFile(path: string, content: string, ...flags: string[]): Promise<void> {
  const local = join(cluster.dir, 'file');
  await writeFile(local, content);
  await kith('containers:file', 'web', local, path, ...flags);
}

test("an admin's image starts as root and process 1, on its own port and a seeded volume", SLOW, async () => {
  await using registry = await startRegistry();
  await registry.allow(ash);
  await ash.kith(['apps:create', APP, '--no-remote']);
  await kith('volumes:create', 'data');
  await kith('volumes:mount', 'data', `web:${DATA}`);
  await kith('config:set', 'KITH_DISPOSABLE=/notes');
  await mountFile('/run/secrets/word', 'sesame');
  const deployed = await ash.tryKith(['deploy', await registry.push('wiki', IMAGE), '-a', APP]);
  expect(deployed.stdout + deployed.stderr).toContain('root');
  await answers(ash, APP, /^\.=999:999:700 seed=999:5:640 tool=70:71:4755 sesame$/m);
  expect(await ash.call(`/kith/apps/${APP}/volumes`)).toMatchObject([{ name: 'data' }]);
  expect((await stat(join(ash.dir, 'volumes'))).mode & 0o777).toBe(0o700);
});

test('root has no raw sockets or device files, and cannot change a mounted file', SLOW, async () => {
  const said = await kith(
    'ps:exec',
    '--',
    'cat /proc/1/status /proc/1/limits; touch /run/secrets/word 2>&1; true',
  );
  expect(said).toMatch(/CapBnd:\s+0+a00405fb/);
  expect(said).not.toMatch(/open files\s+10000\s/);
  expect(said).toMatch(/NoNewPrivs:\s+1/);
  expect(said).toContain('Read-only file system');
});

test('a restore keeps owners, and a stopped dyno leaves no Docker volume', SLOW, async () => {
  const engine = await connectEngine();
  const [dyno] = await formationMet(ash, APP, 1);
  const [container] = await engine.listContainers({ filters: { label: [`kith.dyno=${dyno?.id}`] } });
  expect(container?.Labels['kith.attached']).toBe('');
  const temporary = container?.Mounts.filter(({ Type }) => Type === 'volume') ?? [];
  expect(temporary).toMatchObject([{ Destination: '/notes' }]);
  const archive = join(cluster.dir, 'data.tar.zst');
  await kith('volumes:backup', 'data', '--output', archive);
  await kith('volumes:restore', 'data', archive, '--confirm', 'data');
  await answers(ash, APP, /^\.=999:999:700 seed=999:5:640 tool=70:71:755 /);
  await logged('stopped by QUIT');
  await expect(engine.getVolume(temporary[0]?.Name ?? '').inspect()).rejects.toMatchObject({
    statusCode: 404,
  });
  expect(await readdir(join(ash.dir, 'docker', 'files'))).not.toContain(dyno?.id);
});

test('changed settings replace the dyno, and one-off dynos inherit them', SLOW, async () => {
  const script = `#!/bin/sh
trap 'echo ignored USR1' USR1
echo $(id -u) $PWD $PPID $(grep /dev/shm /proc/mounts | grep -o 'size=[0-9]*') >index.html
httpd -p $PORT
while :; do sleep 1 & wait; done
`;
  await mountFile('/start', script, '--mode', '500', '--owner', '999');
  const settings = `root=false user=app port=81 entrypoint=/start working_dir=/tmp shm_mib=100 stop_signal=usr1 stop_timeout=2`;
  await kith('containers:set', 'web', ...settings.split(' '));
  await answers(ash, APP, /^999 \/tmp 1 size=102400$/m);
  await kith('ps:scale', 'web=0');
  await kith('containers:set', 'run', 'entrypoint=', 'user=root');
  expect(await kith('run', '--', 'echo $(id -u) $PWD $(cat /run/secrets/word)')).toContain(
    '61000 /tmp sesame',
  );
  await logged('within 2 seconds of the stop signal');
});

test('a dyno gets the capabilities and sysctls that an admin has granted', SLOW, async () => {
  const settings = 'root=true cap_drop=ALL cap_add=NET_ADMIN sysctl=net.ipv4.ip_default_ttl=77';
  await kith('containers:set', 'run', ...settings.split(' '));
  const said = await kith(
    'run',
    '--',
    'grep CapEff /proc/self/status; cat /proc/sys/net/ipv4/ip_default_ttl',
  );
  expect(said).toMatch(/CapEff:\s+0+1000\s+77/);
});

test('a program on localhost serves with loopback=true, and ps names what a dyno lacks', SLOW, async () => {
  await using registry = await startRegistry();
  await registry.allow(ash);
  const local = (...words: string[]) => ash.kith([...words, '-a', 'local']);
  const hinted = (command: string) =>
    until(async () =>
      (await ash.tryKith(['ps', '-a', 'local'])).stderr.trim().endsWith(`${command} -a local`),
    );
  const Cmd = ['sh', '-c', 'echo hello >/etc/index.html && exec httpd -f -p 127.0.0.1:81 -h /etc'];
  await ash.kith(['apps:create', 'local', '--no-remote']);
  await local('ps:set', 'web', 'port=81', 'loopback=true', 'root=true');
  await local('deploy', await registry.push('local', { files: {}, config: { Cmd } }));
  await answers(ash, 'local', /hello/);
  await local('ps:unset', 'web', 'port', 'loopback');
  await hinted('kith ps:set web port=81 loopback=true');
  await local('ps:set', 'web', 'root=false');
  await hinted('kith ps:set web root=true');
});

test("a pulled image's VOLUME gets a volume, with the files of the image or the old dyno", SLOW, async () => {
  await using registry = await startRegistry();
  await registry.allow(ash);
  const notes = (...words: string[]) => ash.kith([...words, '-a', 'notes']);
  const exec = (script: string) => ash.kith(['ps:exec', '-a', 'notes', '--', script]);
  const names = async () =>
    (JSON.parse(await notes('volumes', '--json')) as { name: string }[]).map(({ name }) => name).sort();
  const deploy = async (version: string, ...paths: string[]) => {
    const files = {
      'srv/version': version,
      'srv/data/': { uid: 999, gid: 5, mode: 0o750 },
      'srv/data/seed': version,
      'srv/late/seed': version,
      'srv/new/seed': version,
      'srv/used/seed': version,
    };
    const Volumes = Object.fromEntries(paths.map((path) => [`/srv/${path}`, {}]));
    const config = {
      Cmd: ['httpd', '-f', '-p', '80', '-h', '/srv'],
      ExposedPorts: { '80/tcp': {} },
      Volumes,
    };
    await notes('deploy', await registry.push('notes', { files, config }));
    await answers(ash, 'notes', new RegExp(version), '/version');
  };
  await ash.kith(['apps:create', 'notes', '--no-remote']);
  await notes('config:set', 'KITH_DISPOSABLE=/srv/data,/srv/late');
  await deploy('one', 'data', 'late');
  expect(await names()).toEqual([]);

  // The old dyno still serves when its successor is about to start.
  await exec('echo milk >/srv/data/list');
  await notes('config:set', 'KITH_DISPOSABLE=/srv/late');
  await until(async () => (await names()).length === 1);
  await notes('ps:wait');
  await answers(ash, 'notes', /milk/, '/data/list');

  // With a volume, the old dyno ends first.
  await exec('echo eggs >/srv/used/list; echo tea >/srv/late/list');
  await deploy('two', 'data', 'data/inner', 'late', 'new', 'used');
  expect(await names()).toEqual(['at-srv-data', 'at-srv-data-inner', 'at-srv-new', 'at-srv-used']);
  expect(
    await exec('cd /srv; echo $(cat data/list used/list data/seed new/seed; stat -c :%u:%g:%a data)'),
  ).toContain('milk eggs onetwo:999:5:750');

  await notes('volumes:unmount', 'at-srv-new');
  await notes('volumes:destroy', 'at-srv-new', '--confirm', 'at-srv-new');
  await deploy('three', 'data', 'data/inner', 'late', 'new', 'used');
  expect(await names()).toEqual(['at-srv-data', 'at-srv-data-inner', 'at-srv-used']);
  const scaled = await ash.tryKith(['ps:scale', 'web=2', '-a', 'notes']);
  expect(scaled.stderr).toContain('All web dynos share the volume "at-srv-data"');

  await notes('ps:scale', 'web=1');
  await notes('config:set', 'KITH_DISPOSABLE=/srv/late,/srv/new,/srv/data/inner');
  await notes('volumes:create', 'own');
  await notes('volumes:mount', 'own', 'web:/srv/data/inner');
  expect(await names()).toEqual(['at-srv-data', 'at-srv-used', 'own']);
  const moved = await ash.tryKith(['volumes:mount', 'own', 'web:/srv/used', '-a', 'notes']);
  expect(moved.stderr).toContain('They stay in "at-srv-used"');
  await notes('ps:wait');
  await notes('volumes:create', 'data', '--from', 'web.1');
  expect(await names()).toEqual(['at-srv-used', 'data', 'own']);
  await answers(ash, 'notes', /milk/, '/data/list');
  await ash.kith(['apps:destroy', 'notes', '--confirm', 'notes']);
});
