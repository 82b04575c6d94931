// @module-tag python
// @module-tag zstd
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { UpgradeResource } from '../../src/api/hosts/upgrade.ts';
import { eventually } from '../helpers/eventually.ts';
import { siteInvite, siteWhen } from '../helpers/sites.ts';
import { packCheckout } from '../hosts/upgrades/packages.ts';
import { answers, deploy, writeApp } from './apps.ts';
import { inviteOf, QUICK_RELEASES, useCluster, WAIT_MS } from './cluster.ts';
import { unpackAgent } from './old-agents.ts';
import type { Peer } from './peer.ts';

/** The first format with sites. The variable picks another archived agent. */
const FORMAT = Number(process.env['KITH_TEST_SITE_FORMAT'] ?? 15);
const VERSION = '99.0.0';
const LONG = { timeout: 900_000 };
const PATIENT = { withinMs: 5 * WAIT_MS, everyMs: 500 };

const cluster = useCluster(1, QUICK_RELEASES);
const office = cluster.peer('ash');
const [york, leeds, leedsToo] = [
  cluster.stranger('york', QUICK_RELEASES),
  cluster.stranger('leeds', QUICK_RELEASES),
  cluster.stranger('leeds-too', QUICK_RELEASES),
];
const boxes = [york, leeds, leedsToo];
const spare = cluster.stranger('leeds-spare', QUICK_RELEASES);
let program = '';

async function upgraded(box: Peer): Promise<void> {
  await eventually(async () => {
    const { hosts } = await box.call<UpgradeResource>('/kith/upgrade');
    expect(hosts.find(({ id }) => id === box.id)).toMatchObject({ version: VERSION, state: 'done' });
    return true;
  }, PATIENT);
}

test('old sites with one host and with several connect, and run apps of their own', LONG, async () => {
  program = join(await unpackAgent(FORMAT, join(cluster.dir, 'old')), 'cli', 'kith');
  await Promise.all(
    [york, leeds].map(async (box) => {
      await box.start({ program, args: ['--join', await siteInvite(office, box.name)] });
      await siteWhen(office, box.name);
      await deploy(box, 'own', writeApp(join(cluster.dir, `own-${box.name}`), box.name));
    }),
  );
  await Promise.all(
    [leedsToo, spare].map(async (box) => box.start({ program, args: ['--join', await inviteOf(leeds)] })),
  );
  await cluster.allAlive([leeds, leedsToo, spare]);
  await spare.stop();
  await cluster.allAlive([leeds, leedsToo]);
  await answers(york, 'own', /^york /);
  await answers(leedsToo, 'own', /^leeds /);
});

test('the office upgrades their hosts, and the apps keep their dynos', LONG, async () => {
  const dynos = async (): Promise<readonly string[]> =>
    (await Promise.all(boxes.map((box) => box.dynos('own')))).flat().map(({ id }) => id);
  const before = await dynos();
  await office.kith(['sites:deploy', '--kith', '--first', 'leeds', '--wait', '0']);
  await office.kith(['upgrade', packCheckout(cluster.dir, VERSION)]);
  for (const box of boxes) await upgraded(box);
  expect(await dynos()).toEqual(before);
  await answers(york, 'own', /^york /);
  for (const box of [leeds, leedsToo]) await answers(box, 'own', /^leeds /);
});

test('a deploy then arrives', LONG, async () => {
  await deploy(office, 'till', writeApp(join(cluster.dir, 'till'), 'new'));
  await office.kith(['sites:deploy', '--wait', '0', '-a', 'till']);
  for (const box of boxes) await eventually(() => answers(box, 'till', /^new /), PATIENT);
});

test('a host that was off all the while follows, and serves that deploy', LONG, async () => {
  await spare.start({ program });
  await upgraded(spare);
  await answers(spare, 'till', /^new /);
});
