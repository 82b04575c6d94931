// @module-tag netlab
// @module-tag disks
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { must, run } from '../../scripts/lib/kith.ts';
import { Lab } from '../../scripts/netlab/lab.ts';
import { LAPTOP } from '../../scripts/netlab/network.ts';
import { APP_SOURCE } from '../../scripts/netlab/writers.ts';

test('the cluster recovers from a cut link and from address changes', async () => {
  const args = ['scripts/netlab.ts', 'cut-link', 'new-address', 'new-addresses', '--seed', '1'];
  const { status, stdout, stderr } = await run(process.execPath, args);
  expect(`${stdout}${stderr}`).toContain('3 passed, 0 failed');
  expect(status).toBe(0);
}, 400_000);

test("a process dyno's own port answers only its host, and a published port still works", async () => {
  await using lab = await Lab.open({ hosts: 1, seed: 1, isBare: true, usesRealDisk: true });
  const { first: host, network } = lab;
  const onHost = async (...words: string[]) =>
    must(await run('ip', ['netns', 'exec', host.network, ...words])).stdout;
  const visit = async (from: string, port: string) => {
    const curl = ['curl', '-sm', '3', '--noproxy', '*', `http://${network.address(0)}:${port}/`];
    return (await run('ip', ['netns', 'exec', from, ...curl])).stdout;
  };
  await lab.createApp('shop', APP_SOURCE);
  await host.kith('ps:wait', '-a', 'shop');
  const port = (await host.kith('ps:exec', '-a', 'shop', 'echo $PORT')).trim();
  expect(await visit(host.network, port)).toBe('web.1');
  expect(await visit(network.laptop, port)).toBe('');
  expect(await host.kith('routing', '-a', 'shop')).not.toContain('process dynos');

  await host.endAgent('SIGKILL');
  expect(await visit(network.laptop, port)).toBe('');
  await onHost('nft', 'flush', 'ruleset');
  expect(await visit(network.laptop, port)).toBe('web.1');
  await host.start();
  await expect.poll(() => visit(network.laptop, port)).toBe('');
  await onHost('nft', 'flush', 'ruleset');
  await expect.poll(() => visit(network.laptop, port)).toBe('');

  await host.kith('ports:publish', 'web', '4080', '-a', 'shop');
  await expect.poll(() => onHost('nft', 'list', 'ruleset')).toContain('dport 4080');
  await expect.poll(() => visit(network.laptop, '4080')).toBe('web.1');
  await host.kith('ps:scale', 'web=0', '-a', 'shop');
  await expect.poll(() => onHost('nft', 'list', 'tables')).not.toContain('kith_closed');
});

test("private names refuse a provider's network, but not a VPN, until the owner calls it home", async () => {
  await using lab = await Lab.open({ hosts: 1, seed: 1, isBare: true, usesRealDisk: true });
  const { first: host, network } = lab;
  const ip = async (where: string, line: string) => must(await run('ip', ['-n', where, ...line.split(' ')]));
  const status = async (from: string, to: string, name = 'shop.localhost') => {
    const curl = ['curl', '-sm', '9', '-o', '/dev/null', '-w', '%{http_code}', '--noproxy', '*'];
    const words = [...curl, '--interface', from, '-H', `Host: ${name}`, `http://${to}`];
    return (await run('ip', ['netns', 'exec', network.laptop, ...words])).stdout;
  };
  await lab.createApp('shop', APP_SOURCE);
  await host.kith('ps:wait', '-a', 'shop');
  expect(await host.kith('domains:add', '*.shop.lan', '-a', 'shop')).toContain('This domain is private');
  await host.kith('domains:add', 'shop.example.com', '-a', 'shop');
  const [apps, api] = [`${network.address(0)}:8001`, `${network.address(0)}:5001/health`];
  expect(await status(LAPTOP.ipv4, apps, 'www.shop.lan')).toBe('200');

  await ip(host.network, 'address add 203.0.113.7/24 dev eth0');
  await ip(network.laptop, 'address add 203.0.113.9/24 dev eth0');
  await ip(host.network, `link add wg0 up type veth peer name wg0 netns ${network.laptop}`);
  await ip(host.network, 'address add 10.8.0.1/24 dev wg0');
  await ip(network.laptop, 'address add 10.8.0.2/24 dev wg0');
  await ip(network.laptop, 'link set wg0 up');
  await expect.poll(() => status(LAPTOP.ipv4, apps)).toBe('403');
  await expect.poll(() => host.kith('logs', '-a', 'shop')).toContain('--home auto');
  expect(await status('10.8.0.2', '10.8.0.1:8001')).toBe('200');
  expect(await status(LAPTOP.ipv4, api, 'localhost')).toBe('200');
  expect(await status('203.0.113.9', apps, 'shop.example.com')).toBe('200');
  expect(await status('203.0.113.9', apps, 'WWW.Shop.LAN.')).toBe('403');
  await host.kith('routing:set', 'allow=home,203.0.113.9', '-a', 'shop');
  expect(await status('203.0.113.9', apps, 'www.shop.lan')).toBe('200');
  expect(await status(LAPTOP.ipv4, apps, 'www.shop.lan')).toBe('403');

  await host.endAgent('SIGKILL');
  await host.start(['--home', 'auto']);
  await expect.poll(() => status(LAPTOP.ipv4, apps)).toBe('200');
});

test('a published port admits what its app admits, and stays closed on a rented server that joins', async () => {
  await using lab = await Lab.open({ hosts: 2, seed: 1, startsAlone: true, usesRealDisk: true });
  const { first: host, network } = lab;
  const source = join(import.meta.dirname, '../fixtures/client-address');
  const ip = async (where: string, line: string) => must(await run('ip', ['-n', where, ...line.split(' ')]));
  const kith = (line: string) => host.kith(...line.split(' '), '-a', 'shop');
  const ask = async (from: string, to: string) => {
    const words = [process.execPath, join(source, 'ask.mjs'), from, to, '4080'];
    return must(await run('ip', ['netns', 'exec', network.laptop, ...words])).stdout.trim();
  };
  const answers = (from: string, to: string) => expect.poll(() => ask(from, to));
  const [atHome, outside, outside6, rented] = [
    network.address(0),
    '203.0.113.9',
    '2001:db8::9',
    network.address(1),
  ];
  const [refused, relayed] = ['- -', '127.0.0.1 127.0.0.1'];
  await ip(network.laptop, `address add ${outside}/32 dev eth0`);
  await ip(network.laptop, `address add ${outside6}/128 dev eth0 nodad`);
  await ip(host.network, 'address add fd99::1/64 dev eth0 nodad');
  await ip(network.laptop, 'address add fd99::2/64 dev eth0 nodad');
  await ip(host.network, `route add ${outside6} dev eth0`);
  for (const each of lab.hosts) await ip(each.network, `route add ${outside} dev eth0`);
  await lab.createApp('shop', source);
  for (const port of ['4080', '4080/udp']) await kith(`ports:publish web ${port}`);
  await answers(outside, atHome).toBe(`${outside} 127.0.0.1`);

  await lab.joinOthers({ KITH_HOME_NETWORKS: LAPTOP.ipv4 });
  await answers(LAPTOP.ipv4, rented).toBe(relayed);
  expect(await ask(outside, rented)).toBe(refused);
  await expect.poll(() => kith('ports')).toContain('everyone; closed on host2');

  await kith('routing:set allow=home');
  await answers(outside, atHome).toBe(refused);
  // The kernel still forwards the admitted clients, so the dyno sees their address.
  await answers(LAPTOP.ipv4, atHome).toBe(`${LAPTOP.ipv4} ${LAPTOP.ipv4}`);
  await answers('fd99::2', 'fd99::1').toBe(relayed);
  expect(await ask(outside6, 'fd99::1')).toBe(refused);

  for (const port of ['4080', '4080/udp']) await kith(`ports:publish web ${port} --allow everyone`);
  await answers(outside, rented).toBe(relayed);
  await answers(outside6, 'fd99::1').toBe(`${outside6} 127.0.0.1`);
  await kith(`routing:set deny=${outside}`);
  for (const address of [atHome, rented]) await answers(outside, address).toBe(refused);
}, 400_000);
