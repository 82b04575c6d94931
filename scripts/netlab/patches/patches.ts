/* An office of three hosts and a shop, all with a current Docker. After the set-up, only apt and the date change. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { existsSync, statSync } from 'node:fs';
import { cp, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { StacksResource } from '../../../src/api/hosts/kith-stack.ts';
import type { HostLoss } from '../../../src/api/survival/loss-types.ts';
import { inNetwork, ROOT } from '../../lib/agent-process.ts';
import { must, run } from '../../lib/kith.ts';
import { ShiftedClock } from '../../lib/shifted-clock.ts';
import { Askers } from '../askers.ts';
import { allAlive } from '../check.ts';
import { Repeater } from '../repeater.ts';
import type { Box } from '../sites/box.ts';
import { runIn } from '../sites/segment.ts';
import { megabytes, type Steps } from '../sites/steps.ts';
import type { Uplink } from '../sites/uplink.ts';
import type { World } from '../sites/world.ts';
import { describeUse, diskUseOf, type DiskUse } from './disk-use.ts';
import { until } from '../until.ts';

type Firm = {
  readonly world: World;
  readonly clock: ShiftedClock;
  readonly office: Box;
  readonly hosts: readonly Box[];
  readonly shop: Box;
  readonly uplink: Uplink;
  /** The container of each program, which must never change. */
  readonly programs: Map<string, string>;
  /** Each host's stack at the end of each week. */
  readonly stacks: Map<Box, string[]>;
};

const HERE = import.meta.dirname;
/** Delete this file to get newer packages. */
const STACK = join(ROOT, '.cache', 'patches', 'stack.tar.zst');
const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
/** The default policy's hour, and one far from it. */
const [NIGHT, NOON] = [3, 12];
const WITHIN_MS = 900_000;
/** Long enough for a dyno to restart, if it were going to. */
const WATCH_MS = 10_000;
const WEEKS = 10;
/** How long a dyno must work on a new stack. The default of 20 s would double the lab's time. */
const STEADY_SECONDS = '5';
/** These need the program that the broken patch removes. */
const FRAGILE = { crasher: { AT_START: 'greet' }, failer: { PER_REQUEST: 'greet' } };
const WITHOUT_DATA = ['blog', ...Object.keys(FRAGILE)];

export const PATCH_STEPS: Steps<Firm> = {
  'an office and a shop run apps, PostgreSQL, Redis and a program from an image': furnish,
  'week 1: a patch reaches apps at once, and databases at night, also at the shop': (firm) =>
    underLoad(firm, patch),
  'week 2: a patch is held back from the two apps that it breaks': (firm) => underLoad(firm, patchBadly),
  'week 3: the next patch reaches those apps too': (firm) => underLoad(firm, patchAgain),
  ...Object.fromEntries(
    Array.from({ length: WEEKS - 3 }, (_, at) => at + 4).map((week) => [
      `week ${week}: another patch`,
      (firm: Firm) => patchQuietly(firm, week),
    ]),
  ),
  'each host holds only the stacks that apps use and at most one more, and no program has restarted':
    holdFewStacks,
};

export async function openFirm(world: World): Promise<Firm> {
  const mirror = `${world.internet.address(254)}:8080`;
  const folder = await publish(world, 1);
  const inputs = [STACK, join(folder, 'lab-patch-1.deb'), `http://${mirror}`];
  if (!existsSync(STACK)) must(await run(join(HERE, 'make-stack.sh'), inputs, { withinMs: WITHIN_MS }));
  const [command, ...front] = inNetwork(world.internet.namespace, 'busybox');
  world.servers.use(
    spawn(command, [...front, 'httpd', '-f', '-p', mirror, '-h', folder], { stdio: 'ignore' }),
  );

  const clock = new ShiftedClock(join(world.dir, 'clock'));
  await goTo(clock, NOON);
  const kit = { env: { ...clock.env, TZ: 'UTC', KITH_STEADY_SECONDS: STEADY_SECONDS }, hasDocker: true };
  const office = await world.addBox(world.internet, 1, kit);
  const hosts = [
    office,
    await world.addBox(world.internet, 2, kit),
    await world.addBox(world.internet, 3, kit),
  ];
  const { lan, uplink } = await world.addPremises('york');
  const shop = await world.addBox(lan, 1, kit);
  for (const engine of [...hosts, shop].flatMap((box) => box.engine ?? [])) {
    engine.kind = 'current';
    engine.hasStack = false;
  }
  return { world, clock, office, hosts, shop, uplink, programs: new Map(), stacks: new Map() };
}

async function furnish(firm: Firm): Promise<string> {
  const { office, hosts, shop } = firm;
  await office.boot();
  await office.kith('stack:import', STACK);
  for (const host of hosts.slice(1)) await host.boot('--join', await office.invite('invite'));
  await shop.boot('--join', await office.invite('sites:add', 'york'));
  await soon('containers', () => office.kith('stack', '--wait'));
  await allAlive(hosts);
  for (const [name, config] of Object.entries({ till: {}, blog: {}, ...FRAGILE })) {
    await office.api('POST', '/apps', { name });
    await office.api('PATCH', `/apps/${name}/config-vars`, config);
    await office.kith('builds:create', '--source', join(HERE, 'app'), '-a', name);
  }
  await office.kith('ps:scale', 'web=2', '-a', 'blog');
  for (const service of ['kith-postgresql', 'kith-redis'])
    await office.kith('addons:create', service, '--wait', '-a', 'till');
  await office.kith('sites:deploy', '--wait', '5s', '-a', 'till');
  await soon('followers', async () => {
    const losses = await office.api<readonly HostLoss[]>('GET', '/kith/losses');
    const databases = losses.flatMap(({ data }) => data).filter(({ type }) => type === 'database');
    assert.ok(databases.length >= 2 && databases.every(({ fails_over }) => fails_over));
  });
  for (const box of [office, shop])
    await soon(`a sale at ${box.name}`, async () => assert.match(await sales(box, '0'), /^[01]$/));
  await startProgram(firm, 'wiki');
  return `Disk use in MB (and stacks), as Docker + data directory of ${[...hosts, shop].map(({ name }) => name).join(', ')}:\n${await endWeek(firm)}`;
}

/** An image takes nothing from the stack, so no patch restarts it. */
async function startProgram({ world, office, hosts, programs }: Firm, name: string): Promise<void> {
  const source = join(world.dir, name);
  await cp(join(HERE, 'program'), source, { recursive: true });
  await cp(must(await run('sh', ['-c', 'command -v busybox'])).stdout.trim(), join(source, 'busybox'), {
    dereference: true,
  });
  await office.api('POST', '/apps', { name });
  await office.kith('builds:create', '--source', source, '-a', name);
  programs.set(
    name,
    await until(`the program ${name}`, async () => (await containersOf(hosts, name)) || false, 1_000),
  );
}

async function containersOf(boxes: readonly Box[], app: string): Promise<string> {
  const found: string[] = [];
  for (const box of boxes) found.push(...(await dynosAt(box, app)));
  return found.join();
}

async function dynosAt(box: Box, app: string): Promise<readonly string[]> {
  const engine = box.engine ?? assert.fail(`${box.name} has no Docker`);
  const { id } = await box.api<{ id: string }>('GET', `/apps/${app}`);
  return (
    (await engine.docker('ps', '-qf', 'label=kith.role=dyno', '-f', `label=kith.app=${id}`)).match(/\w+/g) ??
    []
  );
}

/** Here the week also counts as running time, because Kith deletes no blob after a mere change of the date. */
async function patchQuietly(firm: Firm, week: number): Promise<string> {
  if (week === 4) await startProgram(firm, 'notes');
  await publish(firm.world, week + 1);
  await firm.clock.pass(7 * DAY_MS);
  await reaches(firm.hosts, WITHOUT_DATA, week + 1);
  return await endWeek(firm);
}

async function holdFewStacks(firm: Firm): Promise<string> {
  const { clock, office, hosts, shop, programs, stacks } = firm;
  await goTo(clock, NIGHT);
  await reaches(hosts, ['till', ...(await serversAt(office))], WEEKS + 1);
  await goTo(clock, NOON);
  await reaches([shop], ['till'], WEEKS + 1);
  await goTo(clock, NIGHT);
  await reaches([shop], await serversAt(shop), WEEKS + 1);
  // The next check finds no patch.
  await clock.pass(7 * DAY_MS);
  for (const box of [...hosts, shop]) {
    const current = await stackAt(box);
    // A new shop would download the stack that the office's release of "till" lists.
    const shipped = new Set(box === shop ? [] : stacks.get(box)?.slice(0, 1));
    await soon(`${box.name} to drop its old stacks`, async () => {
      const { inDocker, blobs, files } = await collected(box);
      assert.ok(inDocker.has(current) && blobs.has(current), 'It lacks the current stack');
      const held = inDocker.union(blobs.difference(shipped));
      assert.ok(held.size <= 2, `It holds ${[...held].join(', ')}`);
      // A holder may keep the last one packed for others to download.
      assert.ok(files.length <= 1, `It has ${files.join(', ')}`);
    });
  }
  for (const [name, container] of programs)
    assert.equal(await containersOf(hosts, name), container, `${name} restarted`);
  return await endWeek(firm);
}

/** @returns a row of the table of disk use */
async function endWeek({ hosts, shop, stacks }: Firm): Promise<string> {
  const cells = [...hosts, shop].map(async (box) => {
    stacks.set(box, [...(stacks.get(box) ?? []), await stackAt(box)]);
    return describeUse(await collected(box));
  });
  return (await Promise.all(cells)).join(' |');
}

/** An agent collects every ten minutes, which the lab does not wait for. */
async function collected(box: Box): Promise<DiskUse> {
  await box.api('POST', '/kith/collections');
  return await diskUseOf(box, statSync(STACK).size);
}

async function stackAt(box: Box): Promise<string> {
  const { stacks } = await box.api<StacksResource>('GET', '/kith/stacks');
  return stacks[0]?.blob ?? assert.fail(`${box.name} has no stack`);
}

async function patch(firm: Firm): Promise<string> {
  const { clock, office, hosts, shop, uplink } = firm;
  const toShop = await uplink.meter();
  await weekWith(firm, 2);
  await reaches(hosts, [...WITHOUT_DATA, 'till'], 2);
  await sleep(WATCH_MS);
  assert.deepEqual(await levelsOf(hosts, await serversAt(office)), [1], 'A database restarted by day');
  await goTo(clock, NIGHT);
  await reaches(hosts, await serversAt(office), 2);
  await goTo(clock, NOON);
  await reaches([shop], ['till'], 2);
  await goTo(clock, NIGHT);
  await reaches([shop], await serversAt(shop), 2);
  const [sent, whole] = [await toShop(), statSync(STACK).size];
  const figure = `The shop's uplink carried ${megabytes(sent)} for a patch of 1 MB in a stack of ${megabytes(whole)}.`;
  assert.ok(sent < whole / 10, figure);
  return figure;
}

async function patchBadly(firm: Firm): Promise<string> {
  const { office, hosts } = firm;
  await weekWith(firm, 3, 'broken');
  await reaches(hosts, ['blog', 'till'], 3);
  await soon('a problem for each broken app', async () =>
    assert.deepEqual(await heldApps(office), Object.keys(FRAGILE)),
  );
  await reaches(hosts, Object.keys(FRAGILE), 2);
  return 'Kith names both.';
}

async function patchAgain(firm: Firm): Promise<string> {
  await weekWith(firm, 4);
  await reaches(firm.hosts, WITHOUT_DATA, 4);
  assert.deepEqual(await heldApps(firm.office), []);
  return 'The problems have ended.';
}

/** Demands that no request to an app without data fails, and that both databases keep each confirmed sale. */
async function underLoad(firm: Firm, event: (firm: Firm) => Promise<string>): Promise<string> {
  await using askers = new Askers();
  await using seller = new Repeater();
  for (const [at, app] of WITHOUT_DATA.entries()) askers.add(firm.hosts[at] ?? firm.office, app);
  const tills = [firm.office, firm.shop].map((box) => ({ box, sold: [] as string[] }));
  let refused = 0;
  seller.start(500, async () => {
    const number = `${Math.round(performance.now())}`;
    for (const { box, sold } of tills) {
      if ((await sales(box, number).catch(String)) === '1') sold.push(number);
      else refused += 1;
    }
  });
  const said = await event(firm);
  await seller.pause();
  const answers = askers.take();
  assert.deepEqual(
    answers
      .filter(({ status }) => status !== 200)
      .map(({ app, status, said }) => `${app}: ${status} ${said}`),
    [],
  );
  for (const { box, sold } of tills) {
    const kept = await until(
      'the sales',
      async () => (await sales(box, '')).match(/^\d+$/gm) ?? false,
      1_000,
    );
    assert.ok(sold.length > 0, `${box.name} sold nothing`);
    assert.deepEqual([...new Set(sold).difference(new Set(kept))], []);
  }
  const confirmed = tills.flatMap(({ sold }) => sold).length;
  return `${said} None of ${answers.length} requests failed. All ${confirmed} confirmed sales are kept, and ${refused} were refused\n${await endWeek(firm)}`;
}

async function weekWith({ world, clock }: Firm, level: number, ...flaws: readonly string[]): Promise<void> {
  await publish(world, level, ...flaws);
  await goTo(clock, NOON, 7);
}

/** @returns the repository's folder */
async function publish({ dir }: World, level: number, ...flaws: readonly string[]): Promise<string> {
  const folder = join(dir, 'apt');
  must(await run(join(HERE, 'publish.sh'), [folder, `${level}`, ...flaws]));
  return folder;
}

/** Sets the date to the next such hour, after skipping some days. */
function goTo(clock: ShiftedClock, hour: number, days: number = 0): Promise<void> {
  return clock.moveDate((days + 1) * DAY_MS - ((clock.now() - hour * HOUR_MS) % DAY_MS));
}

async function reaches(boxes: readonly Box[], apps: readonly string[], level: number): Promise<void> {
  for (const app of apps)
    await soon(`patch ${level} in ${app}`, async () =>
      assert.deepEqual(await levelsOf(boxes, [app]), [level]),
    );
}

/** The patch levels that the apps' processes see. This asks Docker and the kernel, not Kith. */
async function levelsOf(boxes: readonly Box[], apps: readonly string[]): Promise<readonly number[]> {
  const levels = new Set<number>();
  for (const box of boxes) {
    const engine = box.engine ?? assert.fail(`${box.name} has no Docker`);
    for (const app of apps) {
      for (const dyno of await dynosAt(box, app)) {
        const pid = await engine.docker('inspect', '-f', '{{.State.Pid}}', dyno);
        levels.add(Number(await readFile(`/proc/${pid}/root/usr/share/lab-patch/level`, 'utf8')));
      }
    }
  }
  return [...levels];
}

async function serversAt(box: Box): Promise<readonly string[]> {
  const apps = await box.api<readonly { name: string }[]>('GET', '/apps');
  const servers = apps.map(({ name }) => name).filter((name) => /^kith-(postgresql|redis)/.test(name));
  assert.equal(servers.length, 2);
  return servers;
}

async function heldApps(box: Box): Promise<readonly string[]> {
  type Doctor = { readonly problems: readonly { id: string; message: string }[] };
  const { problems } = await box.api<Doctor>('GET', '/kith/doctor');
  return WITHOUT_DATA.filter((app) =>
    problems.some(({ id, message }) => id === 'stack_held_back' && message.includes(`"${app}"`)),
  );
}

function sales({ network }: Box, number: string): Promise<string> {
  const url = `http://127.0.0.1:8001/cgi-bin/sales?${number}`;
  return runIn(network, 'curl', '--noproxy', '*', '-fsSm', '30', '-H', 'Host: till.localhost', url);
}

async function soon(what: string, check: () => Promise<unknown>): Promise<void> {
  await until(what, () => check().then(() => true), 1_000, WITHIN_MS);
}
