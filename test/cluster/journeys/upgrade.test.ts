// @module-tag python
import { existsSync, globSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { VERSION } from '../../../agent/lib/version.ts';
import type { UpgradeResource } from '../../../src/api/hosts/upgrade.ts';
import { eventually } from '../../helpers/eventually.ts';
import { BROKEN, packAgent, packCheckout, packFiles, serveRegistry } from '../../upgrades/packages.ts';
import { deploy, writeApp } from '../apps.ts';
import { WAIT_MS } from '../cluster.ts';
import { Traffic } from '../traffic.ts';
import { useJourney } from './journey.ts';

const LATER_BUILD = `${VERSION}+99991231000000`;
const LONG = { timeout: 480_000 };
const cluster = useJourney(2);
const ash = cluster.peer('ash');
const birch = cluster.peer('birch');
const npm = { env: { npm_config_cache: join(cluster.dir, 'npm'), npm_config_fetch_retries: '0' } };
const from = ({ url }: { readonly url: string }): string[] => [
  'upgrade',
  'latest',
  '--package',
  '@example/kith',
  '--registry',
  url,
];

async function statesAre(expected: readonly string[]): Promise<void> {
  await eventually(
    async () => {
      const { hosts } = await ash.call<UpgradeResource>('/kith/upgrade');
      expect(hosts.map(({ state }) => state)).toEqual(expected);
      return true;
    },
    { withinMs: WAIT_MS, everyMs: 200 },
  );
}

test('rejects foreign, altered and older packages without running them', LONG, async () => {
  const mark = join(cluster.dir, 'ran');
  const scripts = { prepare: `touch ${mark}`, preinstall: `touch ${mark}` };
  const foreign = packFiles(join(cluster.dir, 'foreign'), {
    'package.json': JSON.stringify({ name: 'kith', version: '9.0.0', scripts }),
  });
  const older = packAgent(cluster.dir, '0.0.1', '');
  await using honest = await serveRegistry('9.0.0', foreign);
  await using altered = await serveRegistry('9.0.0', foreign, older);
  for (const [args, message] of [
    [from(honest), 'is not a package of Kith'],
    [from(altered), 'EINTEGRITY'],
    [['upgrade', older, '--integrity', 'a'.repeat(64)], 'does not match'],
    [['upgrade', older], '--downgrade'],
  ] as const)
    expect((await ash.tryKith(args, npm)).stderr).toContain(message);
  expect(existsSync(mark)).toBe(false);
});

test('goes back from a broken package and takes a good one, without a failed request', LONG, async () => {
  await birch.stop();
  await birch.start({ args: ['--upgrades', 'off'] });
  await deploy(ash, 'steady', writeApp(join(cluster.dir, 'steady')));
  await ash.kith(['ps:wait', '-a', 'steady']);
  const traffic = new Traffic([ash], 'steady');
  try {
    const broken = await ash.tryKith(['upgrade', packAgent(cluster.dir, '98.0.0', BROKEN.atStart)]);
    expect(broken.status).toBe(1);
    expect(broken.stderr).toContain('exited with status 3');
    await statesAre(['failed', 'skipped']);
    await birch.stop();
    await using registry = await serveRegistry(VERSION, packCheckout(cluster.dir, LATER_BUILD));
    const { hosts } = await ash.json<UpgradeResource>(from(registry), npm);
    expect(hosts).toMatchObject([{ state: 'done', version: LATER_BUILD }, { state: 'offline' }]);
  } finally {
    await traffic.stop();
  }
  expect(traffic.failures).toEqual([]);
});

test('a host that was off catches up, and keeps the version after a restart', LONG, async () => {
  await birch.start();
  await statesAre(['done', 'done']);
  await birch.stop();
  expect(birch.agent.child.exitCode).toBe(0);
  await birch.start();
  expect((await birch.call<UpgradeResource>('/kith/upgrade')).hosts[1]?.version).toBe(LATER_BUILD);
});

test('reports a host that fell back from a damaged version', LONG, async () => {
  await birch.stop();
  for (const entry of globSync(join(birch.dir, 'versions/*/dist/agent/main.js'))) writeFileSync(entry, '\0');
  await birch.start();
  await statesAre(['done', 'reverted']);
});
