import { setTimeout as sleep } from 'node:timers/promises';
import { allAlive } from '../check.ts';
import type { LabHost } from '../host.ts';
import { holders, soleHolder } from '../laptop/floating.ts';
import { Laptop } from '../laptop/laptop.ts';
import { monotonicMs } from '../laptop/plan.ts';
import { split } from '../network.ts';
import { startBeside } from '../servers.ts';
import { until } from '../until.ts';
import { WEB_APP } from '../writers.ts';
import { failures, floating, report, withoutApi, type Scene } from './floating.ts';
import type { Rounds } from './round.ts';
import type { DoctorResource } from '../../../src/monitoring/problems/doctor.ts';

const NOTICED_MS = 8_000;
/** An address without renewals has expired and moved by then. */
const EXPIRED_MS = 15_000;
const SOLO = { app: 'solo-port', port: 7_008 } as const;
const OTHER_SERVER =
  "require('node:http').createServer((_, answer) => answer.writeHead(418).end()).listen(80)";

/** Faults around a floating address, besides the loss of its holder. */
export const FLOATING_FAULT_ROUNDS: Rounds = {
  'float-blackout': floating('All hosts lose power under a floating address', async (scene) => {
    const { lab, laptop, address } = scene;
    for (const host of lab.hosts) await lab.cutPower(host);
    // One host must serve without waiting for the others.
    const [early] = lab.others(scene.holder) as [LabHost];
    const since = monotonicMs();
    await lab.restorePower(early);
    report('served again', await laptop.served(since));
    await Promise.all(lab.others(early).map((host) => lab.restorePower(host)));
    await allAlive(lab.hosts);
    await soleHolder(lab.hosts, address);
    return isServed(scene);
  }),
  'float-relay': floating(
    "The holder cannot reach the host of a published port's only dyno (3 hosts)",
    async (scene) => {
      const { lab, holder, address } = scene;
      await using round = new AsyncDisposableStack();
      round.use(await lab.temporaryApp(SOLO.app));
      for (const protocol of ['tcp', 'udp'])
        await holder.kith('ports:publish', 'web', `${SOLO.port}/${protocol}`, '-a', SOLO.app);
      const far = await until('the only dyno', () => lab.hosts.find((host) => host.dynos(SOLO.app).length));
      if (far === holder) {
        await far.kith('peers:drain');
        await until('the address to move', async () => (await soleHolder(lab.hosts, address)) !== far);
        await far.kith('peers:drain', '--off');
      }
      await lab.hold(NOTICED_MS);
      const near = await soleHolder(lab.hosts, address);
      const runner = await until('one dyno', () => {
        const found = lab.hosts.filter((host) => host.dynos(SOLO.app).length > 0);
        return found.length === 1 && found[0];
      });
      const asked = runner === near ? (lab.others(runner)[0] as LabHost) : near;
      const errands = [
        { name: 'TCP', way: 'http', port: SOLO.port },
        { name: 'UDP', way: 'udp', port: SOLO.port },
      ] as const;
      const at = asked === near ? address : lab.network.address(asked.index);
      const laptop = round.use(new Laptop(lab.network, { address: at, everyMs: 200, errands }));
      await laptop.served();
      await lab.network.lose(split([[runner.index], [asked.index]]));
      report('served through a relay', await laptop.served());
      await lab.hold(NOTICED_MS);
      const problems = await isServed({ ...scene, laptop });
      return runner.dynos(SOLO.app).length > 0 ? problems : [...problems, 'The dyno moved'];
    },
  ),
  'float-one-way': floating('The holder is deaf to another host, and then unheard', async (scene) => {
    const { lab, holder, address } = scene;
    const [other] = lab.others(holder) as [LabHost];
    const problems: string[] = [];
    for (const [at, from] of [
      [holder.index, other.index],
      [other.index, holder.index],
    ] as const) {
      await lab.network.lose([{ at, from, percent: 100 }]);
      await lab.hold(NOTICED_MS);
      problems.push(...(await isServed(scene)));
      await lab.network.lose([]);
      await soleHolder(lab.hosts, address);
    }
    return problems;
  }),
  'float-renumber': floating('The holder gets another address, and is drained', async (scene) => {
    const { lab, laptop, holder, address } = scene;
    const before = Number(lab.network.address(holder.index).split('.').at(-1));
    await lab.network.setAddress(holder.index, 100 + (before % 100) + lab.hosts.length);
    report('served again', await laptop.served());
    await allAlive(lab.hosts);
    const next = await soleHolder(lab.hosts, address);
    const problems = await isServed(scene);
    const since = monotonicMs();
    await next.kith('peers:drain');
    await soleHolder(lab.others(next), address);
    await next.kith('peers:drain', '--off');
    return [...problems, ...(await isServed(scene, since))];
  }),
  'float-gateway': floating('The gateway is off, and then the holder loses power', async (scene) => {
    const { lab, laptop, holder, address } = scene;
    await using round = new AsyncDisposableStack();
    await lab.network.setGateway('down');
    round.defer(() => lab.network.setGateway('up'));
    const problems = await isServed(scene);
    await lab.cutPower(holder);
    round.defer(() => lab.restorePower(holder));
    report('served again', await laptop.served());
    await soleHolder(lab.others(holder), address);
    return problems;
  }),
  'float-stalls': floating("The holder's helper freezes, and then a holder's agent", async (scene) => {
    const { lab, laptop, address } = scene;
    const problems: string[] = [];
    for (const part of ['network-helper', 'agent'] as const) {
      const holder = await soleHolder(lab.hosts, address);
      const since = monotonicMs();
      holder.signal('SIGSTOP', part);
      try {
        await lab.hold(EXPIRED_MS + 4_000);
        const visits = withoutApi(laptop.visits(since + EXPIRED_MS));
        if (!visits.some(({ error }) => error === null)) problems.push(`No answers with a frozen ${part}`);
        problems.push(...failures(visits));
      } finally {
        holder.signal('SIGCONT', part);
      }
      await allAlive(lab.hosts);
      await soleHolder(lab.hosts, address);
      problems.push(...(await isServed(scene)));
    }
    return problems;
  }),
  'float-midway': floating('A process of the next holder is killed during a handover', async (scene) => {
    const { lab, laptop, address } = scene;
    const problems: string[] = [];
    for (const part of ['network-helper', 'router', 'agent'] as const) {
      const holder = await soleHolder(lab.hosts, address);
      const others = lab.others(holder);
      await holder.api('PATCH', `/kith/peers/${holder.peer}`, { draining: true });
      await sleep(200 + lab.draw() * 600);
      for (const host of others) host.signal('SIGKILL', part);
      if (part === 'agent') await Promise.all(others.map((host) => host.start()));
      report(`killed ${part}`, await laptop.served());
      await until('a handover', async () => !(await holders(lab.hosts, address)).includes(holder));
      await holder.kith('peers:drain', '--off');
      await soleHolder(lab.hosts, address);
      problems.push(...(await isServed(scene)));
    }
    return problems;
  }),
  'float-restart': floating(
    'Dynos restart behind published ports while the helper is slow',
    async (scene) => {
      const { lab, holder } = scene;
      const since = monotonicMs();
      const restarted = new AbortController();
      const stutter = async (): Promise<void> => {
        while (!restarted.signal.aborted) {
          holder.signal('SIGSTOP', 'network-helper');
          await sleep(500);
          holder.signal('SIGCONT', 'network-helper');
          await sleep(100);
        }
      };
      const stuttering = stutter();
      try {
        await holder.kith('ps:restart', 'web', '-a', WEB_APP);
        await lab.hold(EXPIRED_MS);
      } finally {
        restarted.abort();
        await stuttering;
      }
      return isServed(scene, since);
    },
  ),
  'float-no-helper': floating('The holder restarts without a network helper', async (scene) => {
    const { lab, holder, address } = scene;
    await lab.cutPower(holder);
    await lab.network.setCable(holder.index, 'up');
    await holder.start([], { KITH_NETWORK_HELPER: `${holder.dir}/missing.sock` });
    const [other] = lab.others(holder) as [LabHost];
    await until('the doctor to miss the helper', async () => {
      const { problems } = await other.api<DoctorResource>('GET', '/kith/doctor');
      return problems.some(({ id }) => id === 'address_host_unable');
    });
    await soleHolder(lab.others(holder), address);
    const problems = await isServed(scene);
    await holder.endAgent('SIGHUP');
    await holder.start();
    await soleHolder(lab.hosts, address);
    return problems;
  }),
  'float-port-80': floating('Another program has port 80 on the holder', async (scene) => {
    const { lab, holder, address } = scene;
    await using round = new AsyncDisposableStack();
    round.use(startBeside(holder.network, process.execPath, '-e', OTHER_SERVER));
    await lab.hold(2_000);
    await holder.kith('cluster:set', 'web-ports=80,443');
    round.defer(async () => void (await holder.kith('cluster:set', 'web-ports=off')));
    await until('the address to move', async () => (await soleHolder(lab.hosts, address)) !== holder);
    return isServed(scene);
  }),
  'float-disk-full': floating("The holder's disk fills up, and its helper is killed", async (scene) => {
    const { lab, laptop, address } = scene;
    const full = lab.host(lab.hosts.length - 1);
    const others = lab.others(full);
    for (const host of others) await host.kith('peers:drain');
    await until('a handover', async () => (await soleHolder(lab.hosts, address)) === full);
    for (const host of others) await host.kith('peers:drain', '--off');
    await using round = new AsyncDisposableStack();
    await full.disk.fill();
    round.defer(() => full.disk.free());
    await lab.hold(NOTICED_MS);
    const problems = await isServed(scene);
    full.signal('SIGKILL', 'network-helper');
    report('served again', await laptop.served());
    await lab.hold(NOTICED_MS);
    return [...problems, ...(await isServed(scene))];
  }),
};

/** Watches the laptop's new requests for a while. */
async function isServed({ lab, laptop }: Scene, from?: number): Promise<readonly string[]> {
  await laptop.served();
  const since = from ?? monotonicMs();
  await lab.hold(2_000);
  const end = monotonicMs();
  await laptop.served();
  return failures(
    laptop.visits(since).filter(({ name, sentAt }) => name !== 'open connection' && sentAt < end),
  );
}
