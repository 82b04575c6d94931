// @module-tag docker
// @module-tag netlab
// @module-tag homelab
// @module-tag bubblewrap
/* A host in namespaces, with its own Engine and /etc. Its uplink leads to a router with two name servers and a file server. */
import { once } from 'node:events';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { connectEngine } from '../../agent/lib/docker/engine.ts';
import type { DynoId } from '../../src/ids.ts';
import type { SlugFiles } from '../../src/interfaces/slug-files.ts';
import { dynoSpec } from '../dynos/runtimes/dyno-spec.ts';
import { makeSlug } from '../dynos/runtimes/slug.ts';
import { tempDir } from '../helpers/temp-dir.ts';
import { OwnEngine } from './own-engine.ts';
import type { Calls } from './runtime-beside.ts';

const [OLD, NEW, STUB] = ['192.0.2.1', '192.0.2.2', '127.0.0.53'];
/** Each name server gives its own answer for `shop.example`. */
const ANSWERS = { [OLD]: '198.51.100.1', [NEW]: '198.51.100.2', [STUB]: '198.51.100.3' };
const BYTES = 300_000;
const FILE_SERVER = `net.createServer((s) => s.on('error', () => {}).end(Buffer.alloc(${BYTES}))).listen(80)`;
const DOWNLOAD = `timeout 10 bash -c 'cat </dev/tcp/${OLD}/80' | wc -c`;
const REBUILT = "rebuilt the dynos' network";
const SOON = { timeout: 120_000, interval: 500 };

vi.setConfig({ hookTimeout: 600_000, testTimeout: 600_000 });

const lookUp = (name: string): string => `perl -e 'print join ".", unpack "C4", gethostbyname "${name}"'`;

describe.for([
  ['installed', 'root'],
  ['current', 'another user'],
] as const)('on the %s Engine, as %s', ([kind, user]) => {
  const parts = new AsyncDisposableStack();
  let engine: OwnEngine;
  let dir: string;
  let slug: SlugFiles;
  let dyno: DynoId;
  let range: string;
  let call: <Name extends keyof Calls>(
    name: Name,
    ...args: Parameters<Calls[Name]>
  ) => Promise<Awaited<ReturnType<Calls[Name]>>>;

  async function onHost(command: string): Promise<string> {
    const child = engine.beside('sh', ['-ec', command]);
    const [output, [status]] = await Promise.all([text(child.stdout!), once(child, 'exit')]);
    expect(status, command).toBe(0);
    return output.trim();
  }

  const setResolver = (lines: string) => onHost(`echo '${lines}' >/etc/new; mv /etc/new /etc/resolv.conf`);
  const open = async (): Promise<string> => (await call('open', 'docker'))?.[0] ?? '';
  const gateway = (): Promise<string> => onHost('ip -4 -o address show kith0 | grep -o "inet [^ ]*"');

  async function start(): Promise<DynoId> {
    const spec = dynoSpec(slug, 'sleep 3000');
    await call('start', spec);
    return spec.dyno;
  }

  const untilPrints = (id: DynoId, command: string, output: string): Promise<void> =>
    vi.waitFor(async () => expect(await call('exec', id, command)).toBe(output), SOON);
  const untilAsks = (id: DynoId, server: string, name = 'shop.example'): Promise<void> =>
    untilPrints(id, lookUp(name), ANSWERS[server] ?? '');
  const untilLogged = (message: string): Promise<void> =>
    vi.waitFor(async () => expect(await call('takeLog')).toContain(message), SOON);
  const untilExited = (id: DynoId): Promise<void> =>
    vi.waitFor(async () => expect(await call('exited')).toContain(id), SOON);

  async function expectWorking(): Promise<void> {
    dyno = await start();
    expect(await call('exec', dyno, DOWNLOAD)).toBe(`${BYTES}`);
    expect(await gateway()).toBe(`inet ${range.replace('.0/', '.1/')}`);
    await vi.waitFor(async () => expect(await call('problems')).toEqual([]), SOON);
  }

  beforeAll(async () => {
    dir = parts.use(await tempDir('kith-network-')).path;
    engine = parts.use(await OwnEngine.start(join(dir, 'engine'), null, kind));
    slug = await makeSlug(dir, { file: 'x' });
    const router = engine.beside('unshare', ['--net', 'sh', '-c', 'echo; exec cat']);
    await once(router.stdout!, 'data');
    const there = `nsenter -t ${router.pid} -n`;
    const dns = (address: string): string =>
      `dnsmasq --conf-file=/dev/null --no-resolv --no-hosts --user=root --pid-file= --bind-interfaces --listen-address=${address} --local=/#/ --address=/example/${ANSWERS[address]}`;
    await onHost(`cd ${dir}; mkdir etc; mount -t tmpfs none etc; mkdir etc/upper etc/work
      mount -t overlay overlay -o lowerdir=/etc,upperdir=${dir}/etc/upper,workdir=${dir}/etc/work /etc
      rm -f /etc/resolv.conf /etc/docker/daemon.json; touch /etc/resolv.conf
      ip link add uplink type veth peer name lan netns ${router.pid}
      ip address add 192.0.2.10/24 dev uplink; ip link set uplink up; ip route add default via ${OLD}
      ip route add 172.18.5.0/24 via ${OLD}; ip route add 172.19.0.0/16 via ${OLD} table 52
      ${there} sh -c 'ip address add ${OLD}/24 dev lan; ip address add ${NEW}/24 dev lan; ip link set lan gso_max_segs 1 up'
      ${there} ${dns(OLD)}; ${there} ${dns(NEW)}; ${dns(STUB)}`);
    engine.beside('nsenter', ['-t', `${router.pid}`, '-n', process.execPath, '-e', FILE_SERVER]);
    const program = join(import.meta.dirname, 'runtime-beside.ts');
    const child = engine.beside(process.execPath, [
      program,
      join(dir, 'data'),
      engine.host,
      engine.image,
      user,
    ]);
    const lines = createInterface({ input: child.stdout! })[Symbol.asyncIterator]();
    call = async (...words: unknown[]) => {
      child.stdin?.write(`${JSON.stringify(words)}\n`);
      const { result, error } = JSON.parse(String((await lines.next()).value)) as {
        result: never;
        error?: string;
      };
      if (error !== undefined) throw new Error(error);
      return result;
    };
    range = await open();
    parts.defer(() => call('shutdown'));
    dyno = await start();
  });
  afterAll(() => parts.disposeAsync());

  test("a rehearsal's block holds for running and new dynos, outlasts a flush, and ends", async () => {
    await call('blockOutbound', true);
    const download = `{ ${DOWNLOAD}; } 2>/dev/null`;
    await untilPrints(dyno, download, '0');
    const second = await start();
    expect(await call('exec', second, download)).toBe('0');
    await onHost('iptables -F KITH-OUT-kith0');
    await vi.waitFor(async () => {
      await call('problems');
      expect(await call('exec', second, download)).toBe('0');
    }, SOON);
    await call('blockOutbound', false);
    await untilPrints(second, download, `${BYTES}`);
    expect(await onHost('iptables-save')).not.toContain('KITH-CUT');
  });

  test('a new network avoids the routes of all tables', () => {
    expect(range).toBe('172.20.0.0/16');
  });

  test('a running dyno downloads after the MTU of the uplink has shrunk, and after a flush of its rules', async () => {
    await onHost('ip link set uplink mtu 1400');
    await untilPrints(dyno, DOWNLOAD, `${BYTES}`);
    await onHost('iptables -w 10 -t mangle -F');
    expect(await call('exec', dyno, DOWNLOAD.replace('10', '2'))).not.toBe(`${BYTES}`);
    await call('problems');
    await untilPrints(dyno, DOWNLOAD, `${BYTES}`);
  });

  test('running dynos and builds follow the name servers and search domains of a host that started with none', async () => {
    await setResolver(`nameserver ${OLD}`);
    await untilAsks(dyno, OLD);
    const [later, vpn] = [await start(), await start()];
    const fileOf = async (id: string): Promise<string> =>
      (await engine.docker('inspect', '-f', '{{.ResolvConfPath}}', id.trim())).trim();
    await onHost(`echo nameserver ${OLD} >${await fileOf(await engine.docker('ps', '-qf', `name=${vpn}`))}`);
    const flags = ['-d', '--network=kith', '--label=kith.builds=test', '--name=build'];
    await engine.docker('run', ...flags, engine.image, 'sleep', '3000');

    await setResolver(`nameserver ${NEW}\nsearch example`);
    for (const id of [dyno, later]) await untilAsks(id, NEW, 'shop');
    const inBuild = (): Promise<string> => engine.docker('exec', 'build', 'sh', '-c', lookUp('shop'));
    await vi.waitFor(async () => expect(await inBuild()).toBe(ANSWERS[NEW]), SOON);
    await untilAsks(vpn, OLD);
    await engine.docker('rm', '-f', 'build');
  });

  test("a running dyno reaches a name server on the host's loopback, also under the next agent", async () => {
    await onHost(`echo nameserver ${STUB} >/etc/stub; ln -sf stub /etc/resolv.conf`);
    await untilAsks(dyno, STUB);
    await untilPrints(dyno, `RES_OPTIONS=use-vc ${lookUp('shop.example')}`, ANSWERS[STUB] ?? '');
    const onStub = await start();
    await call('close');
    await open();
    await untilAsks(dyno, STUB);
    await call('close');
    await setResolver(`nameserver ${NEW}`);
    await open();
    for (const id of [dyno, onStub]) await untilAsks(id, NEW);
    expect(await call('exited')).toEqual([]);
  });

  test('a running dyno reaches a name server that refuses all clients but the host', async () => {
    const rule = `FORWARD -i kith0 -d ${OLD} -p udp --dport 53 -j REJECT`;
    await onHost(`iptables -w 10 -I ${rule}`);
    await setResolver(`nameserver ${OLD}`);
    await untilAsks(dyno, OLD);
    await onHost(`iptables -w 10 -D ${rule}`);
  });

  test('a bridge that is down and has no address gets both back, and its dynos keep running', async () => {
    await onHost('ip link set kith0 down; ip -4 address flush kith0');
    await untilLogged("restored the address of the dynos' bridge");
    await untilPrints(dyno, DOWNLOAD, `${BYTES}`);
    expect(await call('exited')).toEqual([]);
  });

  test('only the dyno that was disconnected is ended', async () => {
    const holder = await engine.docker('ps', '-f', `name=${dyno}`, '--format', '{{.Label "kith.berth"}}');
    await engine.docker('network', 'disconnect', '-f', 'kith', holder.trim());
    await untilExited(dyno);
    expect(await call('exited')).toEqual([dyno]);
    await expectWorking();
  });

  test("a deleted bridge is rebuilt in its range, even with another program's container on it", async () => {
    await engine.docker('run', '-d', '--network=kith', '--name=guest', engine.image, 'sleep', '3000');
    await onHost('ip link delete kith0');
    await untilLogged(REBUILT);
    await untilExited(dyno);
    await expectWorking();
    expect(await engine.docker('ps', '-qf', 'name=guest')).not.toBe('');
  });

  if (kind === 'installed')
    test('a duplicate of the name is removed', async () => {
      const docker = await connectEngine(engine.host);
      if (Number.parseInt((await docker.version()).Version, 10) >= 25) return;
      await docker.createNetwork({
        Name: 'kith',
        CheckDuplicate: false,
        Labels: { 'kith.network': 'dynos' },
      });
      const before = dyno;
      for (let count = 0; count < 3; count += 1) await expectWorking();
      expect(await engine.docker('network', 'ls', '-qf', 'name=kith')).toMatch(/^\w+\n$/);
      expect(await call('exited')).not.toContain(before);
    });

  test("a running agent rebuilds the network after the loss of the Engine's database", async () => {
    await engine.kill();
    rmSync(join(dir, 'engine', 'data', 'network', 'files', 'local-kv.db'));
    await engine.startDaemon();
    await untilLogged(REBUILT);
    await expectWorking();
  });

  test('a network that the Engine lists, but that its driver has forgotten, is rebuilt', async () => {
    await call('shutdown');
    await engine.kill();
    const path = join(dir, 'engine', 'data', 'network', 'files', 'local-kv.db');
    writeFileSync(path, readFileSync(path, 'latin1').replaceAll('v1.0/bridge/', 'v1.0/bridgf/'), 'latin1');
    await engine.startDaemon();
    await open();
    await expectWorking();
    await untilLogged(REBUILT);
  });

  test('a network that cannot be rebuilt is named, and comes back in its range once it can', async () => {
    await call('shutdown');
    await engine.docker('network', 'prune', '-f');
    await onHost('ip route delete 172.18.5.0/24');
    const option = 'com.docker.network.bridge.name=kith0';
    await engine.docker('network', 'create', '--subnet=10.9.0.0/24', '-o', option, 'squatter');
    expect(await open()).toBe(range);
    expect((await call('problems')).map(({ id }) => id)).toEqual(['dyno_network_broken']);
    await engine.docker('network', 'rm', 'squatter');
    await expectWorking();
  });

  test('a later route is named and renumbers nothing, until the owner follows the advice', async () => {
    await onHost(`ip route add 172.20.9.0/24 via ${OLD} table 52`);
    await call('close');
    expect(await open()).toBe(range);
    const [found] = await call('problems');
    expect(found?.message).toContain(`172.20.9.0/24 via ${OLD} on uplink`);
    expect(found?.hint).toContain('docker network rm kith');
    await call('shutdown');
    await engine.docker('network', 'rm', 'kith');
    range = await open();
    expect(range).toBe('172.18.0.0/16');
    await expectWorking();
  });

  test("a new network stays within the owner's pools", async () => {
    await call('shutdown');
    await engine.docker('network', 'rm', 'kith');
    await engine.kill();
    const pools = JSON.stringify({ 'default-address-pools': [{ base: '10.44.0.0/16', size: 24 }] });
    await onHost(
      `mkdir -p /etc/docker; echo '${pools}' >/etc/docker/daemon.json; ip route add 10.44.0.0/23 via ${OLD}`,
    );
    await engine.startDaemon();
    expect(await open()).toBe('10.44.2.0/24');
  });

  if (user === 'root')
    test('a process dyno follows a replaced file and a symlink', async () => {
      await call('shutdown');
      await setResolver(`nameserver ${NEW}`);
      await call('open', 'process');
      dyno = await start();
      await untilAsks(dyno, NEW);
      await setResolver(`nameserver ${OLD}\nsearch example`);
      await untilAsks(dyno, OLD, 'shop');
      await onHost('ln -sf stub /etc/resolv.conf');
      await untilAsks(dyno, STUB);
    });
});
