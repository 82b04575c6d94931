// @module-tag python
import {
  appendFileSync,
  cpSync,
  existsSync,
  globSync,
  readdirSync,
  readFileSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { VERSION } from '../../../agent/lib/version.ts';
import { scriptsFolder, versionOfFiles } from '../../../outside/server-scripts.ts';
import type { UpgradeResource } from '../../../src/api/hosts/upgrade.ts';
import type { UpgradeStepsResource } from '../../../src/api/hosts/upgrade-step.ts';
import { eventually } from '../../helpers/eventually.ts';
import { BROKEN, packAgent, packCheckout, packFiles, serveRegistry } from '../../hosts/upgrades/packages.ts';
import { clusterProfile } from '../../hosts/upgrades/cluster-profile.ts';
import { addStores, furnish } from '../../hosts/upgrades/furnish.ts';
import { Writer } from '../../hosts/upgrades/writer.ts';
import { unpackAgent } from '../old-agents.ts';
import { deploy, writeApp } from '../apps.ts';
import { WAIT_MS } from '../cluster.ts';
import { Traffic } from '../traffic.ts';
import { useJourney } from './journey.ts';

const LATER_BUILD = `${VERSION}+99991231000000`;
const LONG = { timeout: 480_000 };
const cluster = useJourney(2);
const ash = cluster.peer('ash');
const birch = cluster.peer('birch');
const elder = cluster.stranger('elder');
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

describe('a furnished cluster of an old version', { tags: ['postgresql', 'redis', 'zstd'] }, () => {
  const FINISH = ['upgrade:finish', '--confirm', 'upgrade'];
  const old = join(cluster.dir, 'old');
  const steps = async () => (await elder.call<UpgradeStepsResource>('/kith/upgrade/steps')).steps;

  test(
    'equals a new one after all steps, with no write lost, although its host was killed',
    LONG,
    async () => {
      cluster.killAll();
      const program = join(await unpackAgent(8, old), 'cli', 'kith');
      await elder.start({ program });
      await furnish((args) => elder.kith(args, { program }));
      {
        await using writer = new Writer((app, path) => elder.request(app, path));
        await writer.more();
        await elder.stop();
        await elder.start();
        await writer.more();
        const { stdout } = await elder.tryKith(['doctor', '--json']);
        for (const id of ['database_scripts_old', 'database_scripts_unsafe', 'redis_shared'])
          expect(stdout).toContain(id);

        const releases = async () => (await elder.call<unknown[]>('/apps/kith-postgresql/releases')).length;
        const before = await releases();
        const body = JSON.stringify({ steps: (await steps()).map(({ id }) => id) });
        await elder.call('/kith/upgrade/steps/actions/apply', { method: 'POST', body });
        await eventually(async () => (await releases()) > before, { withinMs: WAIT_MS });
        elder.kill();
        await elder.start();
        await elder.kith(FINISH);
        await elder.kith(['redis:separate', '--all']);
        expect(await releases()).toBe(before + 1);
        expect(await writer.lost()).toEqual([]);
      }
      const fresh = cluster.stranger('fresh');
      await fresh.start();
      await addStores((args) => fresh.kith(args));
      expect(await clusterProfile(elder)).toEqual(await clusterProfile(fresh));
      expect(await steps()).toEqual([]);
      fresh.kill();
    },
  );

  test('keeps edited scripts until an admin names their step', LONG, async () => {
    const [source, id] = [join(cluster.dir, 'edited'), 'server-scripts:kith-redis'];
    cpSync(scriptsFolder('redis'), source, { recursive: true });
    appendFileSync(join(source, 'start'), '# My own\n');
    // An installation whose scripts were edited names its build like this.
    const version = versionOfFiles(
      new Map(readdirSync(source).map((name) => [name, readFileSync(join(source, name))])),
    );
    await elder.kith(['builds:create', '--source', source, '--version', version, '-a', 'kith-redis']);
    await elder.kith(['ps:wait', '-a', 'kith-redis']);
    await elder.kith(FINISH);
    expect(await steps()).toMatchObject([{ id, state: 'declined', note: expect.stringContaining('edited') }]);
    await elder.kith([...FINISH, id]);
    expect(await steps()).toEqual([]);
    await elder.kith(['rollback', '-a', 'kith-redis']);
    expect(await steps()).toMatchObject([{ id, state: 'declined', note: expect.stringContaining('edited') }]);
  });
});
