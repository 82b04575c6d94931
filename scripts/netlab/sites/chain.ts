/* An office with two hosts, a shop with three boxes in Leeds, and a shop with one box in York. */
import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { AddressResource } from '../../../src/api/addresses/address.ts';
import type { HostLoss } from '../../../src/api/survival/loss-types.ts';
import { allAlive } from '../check.ts';
import { seconds } from '../databases/verdict.ts';
import type { Box } from './box.ts';
import { runIn } from './segment.ts';
import { MB, megabytes, mustNotStore, passes, siteAt, siteIs, soon, type Steps } from './steps.ts';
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
import { DEAD, FIBRE, MOBILE, SATELLITE } from './uplink.ts';
import type { Premises, World } from './world.ts';

type Shop = Premises & { readonly box: Box; readonly customer: Customer };
type Chain = {
  readonly world: World;
  readonly source: string;
  readonly office: Box;
  /** The office's second host, which is in no invite. */
  readonly spare: Box;
  readonly leeds: Shop & { readonly boxes: readonly Box[] };
  readonly york: Shop;
};

const APP_BYTES = 30 * MB;
const DELTA_BYTES_MAX = 200_000;
const MONTH_BYTES_MAX = 30 * MB;
const MONTH_MS = 30 * 24 * 3_600_000;
const IDLE_MS = 120_000;
/** Long enough for the last reports and log lines to be sent. */
const SETTLE_MS = 30_000;
const IDS = { leeds: 'secret-of-leeds', york: 'secret-of-york' } as const;

export const CHAIN_STEPS: Steps<Chain> = {
  'boxes start without an uplink, and join once they have one': joinShops,
  'each shop runs the till with its own vars and data': rollOut,
  'a download continues after a cut and a power cut': interruptDownload,
  'one changed line crosses slow and lossy uplinks': changeLine,
  'a bad release stops at the first shop, which goes back offline': releaseBadly,
  'dyno, address, database and volume fail over offline, while the other shop idles': failOverAndIdle,
  'the shop boots offline, and its admin deploys': bootOffline,
  'a shop that was away takes the newest release, and sends its logs': comeBack,
  'another office host takes over': loseOfficeHost,
  "a stolen box has only its shop's secrets, and is locked out": stealBox,
};

export async function openChain(world: World): Promise<Chain> {
  const [office, spare] = [await world.addBox(world.internet, 1), await world.addBox(world.internet, 2)];
  const leeds = await openShop(world, 'leeds');
  const boxes = [leeds.box, await world.addBox(leeds.lan, 2), await world.addBox(leeds.lan, 3)];
  const york = await openShop(world, 'york');
  await office.boot();
  const source = await createTill(world, office);
  await office.kith('addons:create', 'kith-postgresql', '--wait', ...TILL);
  await office.kith('ps:scale', 'web=0', ...TILL);
  return { world, source, office, spare, leeds: { ...leeds, boxes }, york };
}

async function openShop(world: World, name: string): Promise<Shop> {
  const { lan, uplink } = await world.addPremises(name);
  return {
    lan,
    uplink,
    box: await world.addBox(lan, 1),
    customer: new Customer(lan, `http://${ADDRESS}:8001`),
  };
}

async function joinShops({ office, leeds, york }: Chain): Promise<void> {
  for (const { uplink } of [leeds, york]) uplink.set(DEAD);
  const invite = await office.invite('sites:add', 'leeds');
  await Promise.all(leeds.boxes.map((box) => box.boot('--join', invite)));
  await york.box.boot('--join', await office.invite('sites:add', 'york'));
  await york.box.cutPower();
  await york.box.boot();
  leeds.uplink.set(MOBILE);
  york.uplink.set(SATELLITE);
  await siteIs(office, 'york', 'connected');
  await soon('three boxes in Leeds', async () => {
    assert.equal((await siteAt(office, 'leeds')).hosts.filter(({ alive }) => alive).length, 3);
  });
}

async function rollOut(chain: Chain): Promise<void> {
  const { office, leeds, york } = chain;
  for (const [site, id] of Object.entries(IDS)) {
    await office.kith('config:set', `TILL_ID=${id}`, '--site', site, ...TILL);
    await office.kith('addresses:add', ADDRESS, '--site', site);
  }
  await office.kith('sites:deploy', '--first', 'leeds', '--wait', '5s', ...TILL);
  await allRun(chain, 'first');
  await leeds.customer.buys('apple');
  await leeds.customer.sees({ id: IDS.leeds, rows: ['apple'], files: ['apple'] });
  await york.customer.sees({ id: IDS.york, rows: [], files: [] });
}

async function interruptDownload(chain: Chain): Promise<string> {
  const { office, source, leeds, york } = chain;
  for (const { uplink } of [leeds, york]) uplink.set(FIBRE);
  await york.uplink.limit(8);
  const [toLeeds, toYork] = [await leeds.uplink.meter(), await york.uplink.meter()];
  writeFileSync(join(source, 'pictures'), randomBytes(APP_BYTES));
  await deployTill(office, source, 'large');
  await passes(toYork, APP_BYTES / 3);
  york.uplink.set(DEAD);
  await sleep(5_000);
  york.uplink.set(FIBRE);
  await passes(toYork, (APP_BYTES * 2) / 3);
  york.uplink.set(DEAD);
  await york.box.cutPower();
  await york.box.boot();
  await york.customer.sees({ edition: 'first' });
  york.uplink.set(FIBRE);
  await allRun(chain, 'large');
  const [once, resumed] = [await toLeeds(), await toYork()];
  const figure = `${megabytes(once)} for three boxes, and ${megabytes(resumed)} with the cuts`;
  assert.ok(Math.max(once, resumed) < 1.5 * APP_BYTES, figure);
  return figure;
}

async function changeLine(chain: Chain): Promise<string> {
  const { office, source, leeds, york } = chain;
  leeds.uplink.set(MOBILE);
  york.uplink.set(SATELLITE);
  const meters = [await leeds.uplink.meter(), await york.uplink.meter()];
  await deployTill(office, source, 'second');
  await allRun(chain, 'second');
  const used = await Promise.all(meters.map((meter) => meter()));
  const figure = used.map((bytes) => `${Math.round(bytes / 1_000)} KB`).join(' and ');
  assert.ok(Math.max(...used) <= DELTA_BYTES_MAX, figure);
  return figure;
}

async function releaseBadly({ office, source, leeds, york }: Chain): Promise<void> {
  const [inLeeds, inYork] = [await countReleases(leeds.box), await countReleases(york.box)];
  // The till has a volume, on which shops do not go back by default.
  await office.kith('sites:deploy', '--go-back', 'always', '-a', 'till');
  await deployTill(office, source, 'broken');
  await soon('the switch', async () => assert.ok((await countReleases(leeds.box)) > inLeeds));
  leeds.uplink.set(DEAD);
  await soon('the way back', async () => assert.ok((await countReleases(leeds.box)) > inLeeds + 1));
  await leeds.customer.sees({ edition: 'second', rows: ['apple'] });
  leeds.uplink.set(MOBILE);
  await rolloutIs(office, 'halted');
  assert.equal(await countReleases(york.box), inYork);
}

async function failOverAndIdle(chain: Chain): Promise<string> {
  const { world, office, leeds, york } = chain;
  // Sites keep their lines only for an app that has a drain. The lab reads them from the office's own log.
  await office.kith('networks:allow', world.internet.address(254));
  await office.kith('drains:add', `syslog://${world.internet.address(254)}:514`, ...TILL);
  await soon("the shop's lines at the office", async () => {
    await leeds.customer.buys('apple');
    assert.match(await logAt(office), /site=leeds sold apple/);
  });
  leeds.uplink.set(DEAD);
  return (await Promise.all([failOver(chain), measureIdle(york)])).join('; ');
}

async function measureIdle({ uplink }: Shop): Promise<string> {
  await sleep(SETTLE_MS);
  const meter = await uplink.meter();
  await sleep(IDLE_MS);
  const monthly = ((await meter()) * MONTH_MS) / IDLE_MS;
  const figure = `an idle uplink uses ${megabytes(monthly)} a month`;
  assert.ok(monthly <= MONTH_BYTES_MAX, figure);
  return figure;
}

/** Gathers everything on the box that holds the address, and cuts its power. */
async function failOver({ leeds: { box, boxes, customer } }: Chain): Promise<string> {
  const [address] = await box.api<readonly AddressResource[]>('GET', '/kith/addresses');
  const victim =
    boxes.find(({ name }) => name === address?.holder?.name) ?? assert.fail('The address has no holder');
  await box.kith('protection:set', 'failover=fast');
  const hosts = await protectedData(box);
  if (hosts.get('database') !== victim.name)
    await box.kith('pg:switch', '--peer', victim.name, '--confirm', 'kith-postgresql');
  if (hosts.get('volume') !== victim.name)
    await box.kith('volumes:move', 'data', '--peer', victim.name, ...TILL);
  await customer.buys('bread');
  await sleep(COPY_MS);
  assert.deepEqual([...(await protectedData(box)).values()], [victim.name, victim.name]);
  await victim.cutPower();
  const since = performance.now();
  await customer.buys('cheese');
  const tookMs = performance.now() - since;
  await customer.sees({ rows: ['apple', 'bread', 'cheese'], files: ['apple', 'bread', 'cheese'] });
  return `the next sale came after ${seconds(tookMs)}`;
}

/** Waits until the database and the volume would both fail over, and returns their hosts' names. */
async function protectedData(asked: Box): Promise<ReadonlyMap<string, string>> {
  const hosts = new Map<string, string>();
  await soon('copies that would take over', async () => {
    hosts.clear();
    const losses = await asked.api<readonly HostLoss[]>('GET', '/kith/losses');
    for (const { peer, data } of losses)
      for (const each of data) if (each.fails_over) hosts.set(each.type, peer.name);
    assert.equal(hosts.size, 2, JSON.stringify(losses));
  });
  return hosts;
}

async function bootOffline({ source, leeds: { box, boxes, customer } }: Chain): Promise<void> {
  await Promise.all(boxes.map((each) => each.cutPower()));
  await Promise.all(boxes.map((each) => each.boot()));
  await customer.sees({
    edition: 'second',
    rows: ['apple', 'bread', 'cheese'],
    files: ['apple', 'bread', 'cheese'],
  });
  await box.kith('buildpacks:set', 'procfile', ...TILL);
  await deployTill(box, source, 'local');
  await customer.sees({ edition: 'local' });
  await customer.buys('dates');
}

async function comeBack(chain: Chain): Promise<void> {
  const { office, spare, source, leeds, york } = chain;
  await siteIs(office, 'leeds', 'away');
  const before = await countReleases(leeds.box);
  await deployTill(office, source, 'missed');
  await office.kith('sites:deploy', '--first', 'york', ...TILL);
  await york.customer.sees({ edition: 'missed' });
  await deployTill(office, source, 'newest');
  await york.customer.sees({ edition: 'newest' });
  await rolloutIs(office, 'done');
  await spare.boot('--join', await office.invite('invite'));
  await allAlive([office, spare]);
  leeds.uplink.set(MOBILE);
  await allRun(chain, 'newest');
  assert.equal(await countReleases(leeds.box), before + 1);
  await soon('the kept lines', async () => {
    const log = await logAt(office);
    for (const sale of ['bread', 'dates'])
      assert.ok(log.includes(`site=leeds sold ${sale}`), `No line about ${sale}`);
  });
}

async function loseOfficeHost(chain: Chain): Promise<void> {
  const { office, spare, source } = chain;
  await office.cutPower();
  await deployTill(spare, source, 'last');
  await allRun({ ...chain, office: spare }, 'last');
}

async function stealBox({ spare, leeds, york: { box, customer } }: Chain): Promise<void> {
  const vars = await box.kith('config', ...TILL);
  const { password } = new URL(await spare.kith('config:get', 'DATABASE_URL', ...TILL));
  assert.ok(vars.includes(IDS.york));
  for (const secret of [IDS.leeds, password]) {
    assert.ok(!vars.includes(secret));
    await mustNotStore(box, secret);
  }
  const token = readFileSync(join(box.dir, 'token'), 'utf8').trim();
  const request = [
    '-H',
    `Authorization: Bearer ${token}`,
    '-H',
    'Accept: application/vnd.heroku+json; version=3',
    `https://${spare.address}:5001/apps`,
  ];
  assert.match(
    await runIn(box.network, 'curl', '-ksS', '--noproxy', '*', '-w', '%{http_code}', ...request),
    /401$/,
  );
  await spare.kith('sites:add', 'york', '--replace');
  await spare.kith('config:set', 'TILL_ID=replaced', '--site', 'york', ...TILL);
  await siteIs(box, 'york', 'refused');
  await customer.sees({ id: IDS.york });
  await siteIs(spare, 'leeds', 'connected');
  await leeds.customer.buys('eggs');
}

async function allRun({ office, leeds, york }: Chain, edition: string): Promise<void> {
  for (const { customer } of [leeds, york]) await customer.sees({ edition });
  await rolloutIs(office, 'done');
}

function logAt(office: Box): Promise<string> {
  return office.kith('logs', '-n', '1500', '--source', 'app', ...TILL);
}
