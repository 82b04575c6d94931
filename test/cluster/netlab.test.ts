// @module-tag netlab
// @module-tag disks
import { expect, test } from 'vitest';
import { must, run } from '../../scripts/lib/kith.ts';
import { Lab } from '../../scripts/netlab/lab.ts';
import { APP_SOURCE } from '../../scripts/netlab/writers.ts';

test('the cluster recovers from a cut link and from address changes', async () => {
  const args = ['scripts/netlab.ts', 'cut-link', 'new-address', 'new-addresses', '--seed', '1'];
  const { status, stdout, stderr } = await run(process.execPath, args);
  expect(`${stdout}${stderr}`).toContain('3 passed, 0 failed');
  expect(status).toBe(0);
}, 400_000);

test("with `--home`, a process dyno's own port answers only its host, and a published port still works", async () => {
  const env = { KITH_HOME_NETWORKS: 'none' };
  await using lab = await Lab.open({ hosts: 1, seed: 1, isBare: true, usesRealDisk: true, env });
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
