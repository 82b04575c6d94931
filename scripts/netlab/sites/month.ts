/* A chain's bad month. The shops have one, two and three boxes, and nothing but an invite is ever typed at them. */
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { HostLoss } from '../../../src/api/survival/loss-types.ts';
import type { Box } from './box.ts';
import { siteAt, siteIs, soon, type Steps } from './steps.ts';
import {
  ADDRESS,
  COPY_MS,
  countReleases,
  createTill,
  Customer,
  deployTill,
  rolloutIs,
  TILL,
} from './till.ts';
import { MOBILE, SATELLITE } from './uplink.ts';
import type { World } from './world.ts';

type Shop = {
  readonly name: string;
  readonly boxes: readonly Box[];
  readonly customer: Customer;
  readonly sales: string[];
};
type Month = {
  readonly world: World;
  readonly source: string;
  readonly office: Box;
  readonly shops: readonly [ofOne: Shop, ofTwo: Shop, ofThree: Shop];
};

export const MONTH_STEPS: Steps<Month> = {
  'three shops start from copies of one card': joinFromOneCard,
  'the shops open and sell': openShops,
  'a release that answers 500 at night stops at the first shop': releaseBadly,
  'one of three boxes dies, and one of two': async ({ office, shops }) => {
    await Promise.all(shops.slice(1).map((shop) => loseDatabaseBox(office, shop)));
  },
  "a shop's only box dies, and a blank one becomes that shop": loseOnlyBox,
  'the office is lost for good, and a new one adopts the shops': loseOffice,
};

export async function openMonth(world: World): Promise<Month> {
  const office = await world.addBox(world.internet, 1);
  const shops = [
    await addShop(world, 'york', 1),
    await addShop(world, 'hull', 2),
    await addShop(world, 'leeds', 3),
  ] as const;
  return { world, office, shops, source: await foundOffice(world, office) };
}

async function foundOffice(world: World, office: Box): Promise<string> {
  await office.boot();
  const source = await createTill(world, office);
  await office.kith('ps:scale', 'web=0', ...TILL);
  await office.kith('addons:create', 'kith-postgresql', '--wait', ...TILL);
  return source;
}

async function addShop(world: World, name: string, size: number): Promise<Shop> {
  const { lan, uplink } = await world.addPremises(name);
  uplink.set(size === 2 ? SATELLITE : MOBILE);
  const boxes: Box[] = [];
  while (boxes.length < size) boxes.push(await world.addBox(lan, boxes.length + 1));
  return { name, boxes, customer: new Customer(lan, `http://${ADDRESS}:8001`), sales: [] };
}

async function joinFromOneCard({ world, office, shops }: Month): Promise<void> {
  const all = shops.flatMap(({ boxes }) => boxes);
  const [original = assert.fail('No box'), ...copies] = all;
  await original.boot();
  await original.endAgent('SIGTERM');
  original.powerOff();
  for (const { disk } of copies) {
    const card = join(world.dir, 'card');
    await original.disk.snapshot(card);
    await disk.revert(card);
  }
  await Promise.all(
    shops.map(async ({ name, boxes }) => {
      const invite = await office.invite('sites:add', name);
      for (const box of boxes) await box.boot('--join', invite);
      await hasBoxes(office, name, boxes.length);
    }),
  );
  for (const file of ['key', 'token'])
    assert.equal(
      new Set(all.map(({ dir }) => readFileSync(join(dir, file), 'hex'))).size,
      all.length,
      `Boxes share a ${file}`,
    );
}

async function openShops(month: Month): Promise<void> {
  const { office, shops } = month;
  for (const { name } of shops) {
    await office.kith('config:set', `TILL_ID=${name}`, '--site', name, ...TILL);
    await office.kith('addresses:add', ADDRESS, '--site', name);
  }
  await rollOut(month, 'first');
}

async function releaseBadly({ office, source, shops: [first, ...others] }: Month): Promise<void> {
  const counts = (): Promise<number[]> => Promise.all(others.map((shop) => countReleases(boxOf(shop))));
  const before = await counts();
  await deployTill(office, source, 'failing');
  await rolloutIs(office, 'halted');
  assert.deepEqual(await counts(), before);
  await office.kith('rollback', ...TILL);
  await rolloutIs(office, 'done');
  await sell(first);
}

async function loseDatabaseBox(office: Box, shop: Shop): Promise<void> {
  const site = ['--site', shop.name];
  await soon('a follower and a live copy', async () => {
    assert.match(await office.kith('pg:info', ...site, ...TILL), /^Follower.*(?<!not )in sync/im);
    assert.match(await office.kith('volumes', '--json', ...site, ...TILL), /"state": ?"current"/);
  });
  await sell(shop);
  await sleep(COPY_MS);
  const losses = await boxOf(shop).api<readonly HostLoss[]>('GET', '/kith/losses');
  const primary = losses.find(({ data }) => data.some(({ type }) => type === 'database'));
  const victim =
    shop.boxes.find(({ name }) => name === primary?.peer.name) ?? assert.fail('No box has the database');
  await victim.cutPower();
  await hasBoxes(office, shop.name, shop.boxes.length - 1);
  await office.kith('peers:replace', victim.name, '--confirm', victim.name, ...site);
  await sell(shop);
}

async function loseOnlyBox({ office, shops: [shop] }: Month): Promise<void> {
  const box = boxOf(shop);
  await office.kith('protection:set', 'sites=on');
  await soon("the shop's backup", async () => {
    const { office_backup: backup } = await siteAt(office, shop.name);
    assert.ok(backup?.last_at, JSON.stringify(backup));
  });
  await box.cutPower();
  await box.disk.format();
  await box.boot('--join', await office.invite('sites:add', shop.name, '--replace'));
  await sell(shop);
}

async function loseOffice(month: Month): Promise<void> {
  const { world, office, shops } = month;
  await office.cutPower();
  await office.disk.format();
  await deployTill(office, await foundOffice(world, office), 'second');
  for (const shop of shops) {
    await boxOf(shop).kith('join', await office.invite('sites:add', shop.name));
    await siteIs(office, shop.name, 'connected');
    await sell(shop);
  }
  await rollOut(month, 'second');
}

async function rollOut({ office, shops }: Month, edition: string): Promise<void> {
  await office.kith('sites:deploy', '--first', shops[0].name, '--wait', '5s', ...TILL);
  for (const { customer } of shops) await customer.sees({ edition });
  await rolloutIs(office, 'done');
  for (const shop of shops) await sell(shop);
}

/** Also demands every earlier sale, in the database and in the volume. */
async function sell({ name, customer, sales }: Shop): Promise<void> {
  const sale = `${name}${sales.length}`;
  await customer.buys(sale);
  sales.push(sale);
  await customer.sees({ id: name, rows: sales, files: sales });
}

function hasBoxes(office: Box, name: string, count: number): Promise<void> {
  return soon(`${count} running boxes in ${name}`, async () => {
    const { state, hosts } = await siteAt(office, name);
    assert.deepEqual([state, hosts.filter(({ alive }) => alive).length], ['connected', count]);
  });
}

function boxOf({ name, boxes }: Shop): Box {
  return boxes.find(({ hasAgent }) => hasAgent) ?? assert.fail(`No box runs in ${name}`);
}
