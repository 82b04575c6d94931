// @module-tag netlab
// @module-tag disks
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
