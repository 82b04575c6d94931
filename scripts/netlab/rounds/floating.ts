import { packCheckout } from '../../../test/hosts/upgrades/packages.ts';
import { allAlive } from '../check.ts';
import type { LabHost } from '../host.ts';
import type { Lab } from '../lab.ts';
import {
  addAddress,
  apiErrand,
  APP_ERRAND,
  holders,
  linkWith,
  PORT_ERRANDS,
  publishPorts,
  soleHolder,
} from '../laptop/floating.ts';
import { Laptop } from '../laptop/laptop.ts';
import { monotonicMs, type Visit } from '../laptop/plan.ts';
import { FLOATING, split } from '../network.ts';
import { until } from '../until.ts';
import type { Round, Rounds } from './round.ts';

const EVERY_MS = 100;
/** The new holder announces the address for 5 s. Later faults must not profit from that. */
const QUIET_MS = 6_000;

export type Scene = {
  readonly lab: Lab;
  readonly laptop: Laptop;
  readonly address: string;
  readonly holder: LabHost;
};
type Play = (scene: Scene) => Promise<readonly string[]>;
type Setting = { readonly isIpv6?: true; readonly filtersMacs?: true };

const powerCut: Play = async (scene) => {
  const { lab, holder } = scene;
  const next = await takeOver(scene, () => lab.cutPower(holder));
  await lab.restorePower(holder);
  return staysAt(scene, next);
};

const drain: Play = (scene) =>
  failsNothing(scene, async () => {
    const { lab, holder, address } = scene;
    await holder.kith('peers:drain');
    const next = await soleHolder(lab.others(holder), address);
    await holder.kith('peers:drain', '--off');
    return staysAt(scene, next);
  });

const both: Play = async (scene) => [
  ...(await powerCut(scene)),
  ...(await drain({ ...scene, holder: await soleHolder(scene.lab.hosts, scene.address) })),
];

/** A laptop that knows only the floating address must be served. Run them with `--hosts 2` too. */
export const FLOATING_ROUNDS: Rounds = {
  'float-power': floating('The holder of a floating address loses power', powerCut),
  'float-cable': floating("The holder's cable is pulled and plugged in again", async (scene) => {
    const { lab, holder } = scene;
    const next = await takeOver(scene, () => lab.network.setCable(holder.index, 'down'));
    await lab.hold(QUIET_MS);
    const problems =
      (await linkWith(holder, scene.address)) === null ? [] : ['A host without a link holds it'];
    await lab.network.setCable(holder.index, 'up');
    return [...problems, ...(await staysAt(scene, next))];
  }),
  'float-kill': floating(
    "The holder's router is killed, then its helper, then both agent and router",
    killParts,
  ),
  'float-freeze': floating("The holder's router freezes", async (scene) => {
    const next = await takeOver(scene, async () => scene.holder.signal('SIGSTOP', 'router'));
    await scene.lab.hold(QUIET_MS);
    scene.holder.signal('SIGCONT', 'router');
    return staysAt(scene, next);
  }),
  'float-agent': floating("The holder's agent is killed, and its router keeps the address", async (scene) => {
    const { lab, laptop, holder } = scene;
    const since = monotonicMs();
    await holder.endAgent('SIGKILL');
    await lab.hold(2 * QUIET_MS);
    await holder.start();
    const problems = await staysAt(scene, holder);
    return [...problems, ...failures(withoutApi(laptop.visits(since)))];
  }),
  'float-split': floating('The holder is split from the other hosts, and the split heals', async (scene) => {
    const { lab, holder, address } = scene;
    const others = lab.others(holder);
    await lab.network.lose(split([[holder.index], others.map(({ index }) => index)]));
    await lab.hold(2 * QUIET_MS);
    await scene.laptop.served();
    await lab.network.lose([]);
    await allAlive(lab.hosts);
    // A split that also stops ARP leaves two holders.
    const last = await soleHolder(lab.hosts, address);
    await lab.network.isolate(last.index, true);
    await until('a second holder', async () => (await holders(lab.hosts, address)).length === 2);
    await lab.hold(QUIET_MS);
    await lab.network.isolate(last.index, false);
    await allAlive(lab.hosts);
    return staysAt(scene, await soleHolder(lab.hosts, address));
  }),
  'float-drain': floating('The holder is drained', drain),
  'float-stop': floating('The holder stops', (scene) =>
    failsNothing(scene, async () => {
      const { lab, holder, address } = scene;
      await holder.endAgent('SIGTERM');
      const next = await soleHolder(lab.others(holder), address);
      await holder.start();
      return staysAt(scene, next);
    }),
  ),
  'float-rolling': floating('The agents restart one at a time under a floating address', async (scene) => {
    const { lab, laptop, holder, address } = scene;
    const since = monotonicMs();
    for (const host of [holder, ...lab.others(holder)]) {
      await host.endAgent('SIGHUP');
      await host.start();
      await soleHolder(lab.hosts, address);
    }
    return [...(await staysAt(scene, holder)), ...failures(withoutApi(laptop.visits(since)))];
  }),
  'float-upgrade': {
    ...floating('`kith upgrade` replaces all agents and routers under a floating address', (scene) =>
      failsNothing(scene, async () => {
        await scene.holder.kith('upgrade', packCheckout(scene.lab.dir, '99.0.0'));
        await soleHolder(scene.lab.hosts, scene.address);
        return [];
      }),
    ),
    isFinal: true,
  },
  'float-ipv6': floating('A power cut and a drain, with a floating IPv6 address', both, { isIpv6: true }),
  'float-macs': floating('A power cut and a drain, behind a switch that filters MAC addresses', both, {
    filtersMacs: true,
  }),
  'float-macs-ipv6': floating('The same with IPv6', both, { isIpv6: true, filtersMacs: true }),
};

export function floating(about: string, play: Play, { isIpv6, filtersMacs }: Setting = {}): Round {
  return {
    about,
    run: async (lab) => {
      const { network } = lab;
      const address = isIpv6 ? FLOATING.ipv6 : FLOATING.ipv4;
      await using round = new AsyncDisposableStack();
      // Deploys have their own rounds, and would blur the times.
      await lab.writers.pauseDeploys();
      if (isIpv6) {
        await network.changeIpv6('add');
        round.defer(() => network.changeIpv6('delete'));
        await lab.hold(QUIET_MS);
      }
      await network.filterMacs(filtersMacs === true);
      round.defer(() => network.filterMacs(false));
      round.use(await publishPorts(lab));
      round.use(await addAddress(lab, address));
      const errands = [
        APP_ERRAND,
        { ...APP_ERRAND, name: 'open connection', way: 'keep-alive' },
        apiErrand(lab.first),
        ...PORT_ERRANDS,
      ] as const;
      const holder = await soleHolder(lab.hosts, address);
      const laptop = round.use(new Laptop(network, { address, everyMs: EVERY_MS, errands }));
      await laptop.served();
      const link = await linkWith(holder, address);
      if ((link === 'eth0') !== (filtersMacs === true))
        return [`The address is on the wrong interface, ${link}`];
      return await play({ lab, laptop, address, holder });
    },
  };
}

async function killParts(scene: Scene): Promise<readonly string[]> {
  const { lab, laptop, address } = scene;
  for (const part of ['router', 'network-helper'] as const) {
    (await soleHolder(lab.hosts, address)).signal('SIGKILL', part);
    report(`killed ${part}`, await laptop.served());
    await lab.hold(QUIET_MS);
  }
  const holder = await soleHolder(lab.hosts, address);
  const next = await takeOver({ ...scene, holder }, async () => {
    await holder.endAgent('SIGKILL');
    holder.signal('SIGKILL', 'router');
  });
  await holder.start();
  return staysAt(scene, next);
}

/** Causes a fault, reports when the laptop is served again, and returns the new holder. */
async function takeOver(
  { lab, laptop, address, holder }: Scene,
  fault: () => Promise<void>,
): Promise<LabHost> {
  const since = monotonicMs();
  await fault();
  // Requests sent until now may have reached the old holder.
  report('served again', await laptop.served(since, monotonicMs() - since));
  return soleHolder(lab.others(holder), address);
}

/** A host that returns must leave the address where it is, and must not disturb the laptop. */
async function staysAt({ lab, laptop, address }: Scene, expected: LabHost): Promise<readonly string[]> {
  await allAlive(lab.hosts);
  const holder = await soleHolder(lab.hosts, address);
  await laptop.served();
  const since = monotonicMs();
  await lab.hold(2_000);
  return [
    ...(holder === expected ? [] : [`The address moved from ${expected.name} to ${holder.name}`]),
    ...failures(laptop.visits(since).filter(({ name }) => name !== 'open connection')),
  ];
}

async function failsNothing(
  { lab, laptop }: Scene,
  change: () => Promise<readonly string[]>,
): Promise<readonly string[]> {
  const since = monotonicMs();
  const problems = await change();
  // Longer than a request may take, so that a lost one shows.
  await lab.hold(11_000);
  const visits = laptop.visits(since);
  const slowest = Math.max(...visits.map(({ sentAt, endedAt }) => endedAt - sentAt));
  process.stdout.write(`       laptop: ${visits.length} requests, slowest ${Math.round(slowest)} ms\n`);
  return [...problems, ...failures(visits)];
}

/** The API is part of the agent. An address stays with its router while the agent is away. */
export function withoutApi(visits: readonly Visit[]): readonly Visit[] {
  return visits.filter(({ name }) => name !== 'API');
}

export function failures(visits: readonly Visit[]): readonly string[] {
  const failed = visits.filter(({ error }) => error !== null);
  return [...Map.groupBy(failed, ({ name, error }) => `${name}: ${error}`)].map(
    ([reason, list]) => `${list.length} requests of the laptop failed (${reason})`,
  );
}

export function report(what: string, times: ReadonlyMap<string, number>): void {
  const list = [...times].map(([name, ms]) => `${name} after ${(ms / 1_000).toFixed(1)} s`);
  process.stdout.write(`       laptop: ${what}: ${list.join(', ')}\n`);
}
