import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readScript } from '../../../outside/read-script.ts';
import { inNetwork } from '../../lib/agent-process.ts';
import { run } from '../../lib/kith.ts';
import { Avahi } from '../avahi.ts';
import { allAlive, finds } from '../check.ts';
import type { LabHost } from '../host.ts';
import type { Lab } from '../lab.ts';
import { FLOATING, LAPTOP, split } from '../network.ts';
import { until } from '../until.ts';
import { WEB_APP } from '../writers.ts';
import type { Rounds } from './round.ts';

const NAME = `${WEB_APP}.local`;
const PLAIN_QUERY = readScript(import.meta.dirname, 'plain-query.cjs', { NAME });

export const LOCAL_NAME_ROUNDS: Rounds = {
  'names-follow': {
    about: 'A laptop knows only APP.local, whose host is drained, stopped and loses power',
    run: async (lab) => {
      await using laptop = await Avahi.start(lab.network.laptop, 'laptop', lab.dir);
      const drained = await namedHost(lab, laptop);
      await drained.kith('peers:drain', drained.name);
      await leaves(lab, laptop, drained, 'a drain');
      await drained.kith('peers:drain', drained.name, '--off');
      await lab.hold(5_000);

      const stopped = await namedHost(lab, laptop);
      await stopped.endAgent('SIGTERM');
      const isLate = (await laptop.resolve(NAME)) === lab.network.address(stopped.index);
      await stopped.start();
      await allAlive(lab.hosts);
      await lab.hold(5_000);

      const lost = await namedHost(lab, laptop);
      await Promise.all([lab.cutPower(lost), leaves(lab, laptop, lost, 'a power cut')]);
      await lab.restorePower(lost);
      return isLate ? [`${NAME} still led to ${stopped.name} after it had stopped`] : [];
    },
  },
  'names-split': {
    about: 'The hosts answer for APP.local on both sides of a split, and agree again when it heals',
    run: async (lab) => {
      await using laptop = await Avahi.start(lab.network.laptop, 'laptop', lab.dir);
      const host = await namedHost(lab, laptop);
      await lab.network.lose(split([[host.index], lab.others(host).map(({ index }) => index)]));
      await lab.hold(10_000);
      await namedHost(lab, laptop);
      await lab.network.lose([]);
      await allAlive(lab.hosts);
      await until('the name to lead to its first host', async () => (await namedHost(lab, laptop)) === host);
      return (await finds(host, 'local_name_taken')) ? ['The hosts took each other for other devices'] : [];
    },
  },
  'names-taken': {
    about: "Avahi has an app's name on a laptop, runs on a host too, and later asks for kith.local",
    failsNothing: true,
    run: async (lab) => {
      const { first, network } = lab;
      await using beside = await Avahi.start(first.network, first.name, lab.dir);
      const problems: string[] = [];
      const expect = (what: string, found: unknown, wanted: unknown): void => {
        if (found !== wanted) problems.push(`${what} is ${String(found)} instead of ${String(wanted)}`);
      };
      {
        await using printer = await Avahi.start(network.laptop, 'printer', lab.dir);
        for (const app of ['printer', first.name]) await first.kith('apps:create', app, '--no-remote');
        await until('doctor to report the name', () => finds(first, 'local_name_taken'));
        await lab.hold(3_000);
        expect('printer.local', await beside.resolve('printer.local'), LAPTOP.ipv4);
        expect("The host's name", await printer.resolve(`${first.name}.local`), network.address(first.index));
        expect("The printer's name", printer.name, 'printer.local');
        await namedHost(lab, beside);
      }
      await until('the app to get the free name', () => namedHost(lab, beside, 'printer.local'));
      {
        await using returned = await Avahi.start(network.laptop, 'printer', lab.dir);
        expect("The returned printer's name", returned.name, 'printer.local');
      }
      await using newcomer = await Avahi.start(network.laptop, 'kith', lab.dir);
      expect("The newcomer's name", newcomer.name, 'kith-2.local');
      expect("The name of the host's Avahi", beside.name, `${first.name}.local`);
      for (const app of ['printer', first.name]) await first.api('DELETE', `/apps/${app}`);
      return problems;
    },
  },
  'names-links': {
    about: "APP.local follows its host's new addresses, for a laptop that asks only over IPv6",
    run: async (lab) => {
      const { network } = lab;
      await using laptop = await Avahi.start(network.laptop, 'laptop', lab.dir, { usesIpv4: false });
      const host = await until("a host's address", () => namedHost(lab, laptop));
      await network.changeIpv6('add');
      await until(
        'an IPv6 address',
        async () => (await laptop.resolve(NAME, 6)) === `fd98::${host.index + 1}`,
      );
      await network.changeIpv6('delete');
      await network.dropAddress(host.index);
      await until('another host', async () => (await namedHost(lab, laptop)) !== host);
      await network.setAddress(host.index, 100 + host.index);
      await until('the new address', async () => (await namedHost(lab, laptop)) === host);
      const [command, ...args] = inNetwork(network.laptop, process.execPath);
      const { stdout } = await run(command, [...args, '-e', PLAIN_QUERY]);
      const isRight = stdout.trim() === network.address(host.index);
      await network.setAddress(host.index, host.index + 1);
      return isRight ? [] : [`An ordinary DNS query got "${stdout.trim()}"`];
    },
  },
  'names-floating': {
    about: 'APP.local stands for the floating address, also during a takeover and a boot',
    run: async (lab) => {
      const { first, network } = lab;
      await using laptop = await Avahi.start(network.laptop, 'laptop', lab.dir);
      await first.kith('addresses:add', FLOATING.ipv4);
      await until('the floating address', async () => (await laptop.resolve(NAME)) === FLOATING.ipv4);
      const holder = await until('a host with the address', async () => {
        for (const host of lab.hosts)
          if ((await run('ip', ['-n', host.network, 'address'])).stdout.includes(FLOATING.ipv4)) return host;
        return undefined;
      });
      await lab.cutPower(holder);
      const answers = new Set<string | null>();
      const watch = async (looks: number): Promise<void> => {
        for (let look = 0; look < looks; look += 1) {
          answers.add(await laptop.resolve(NAME));
          await lab.hold(200);
        }
      };
      await watch(40);
      await until('the app to answer', async () => (await visit(lab, laptop, NAME, 8001)) === '200');
      // The booting host reaches the laptop before it reaches its peers.
      await network.lose(split([[holder.index], lab.others(holder).map(({ index }) => index)]));
      await lab.restorePower(holder);
      await watch(15);
      await network.lose([]);
      await allAlive(lab.hosts);
      await first.kith('addresses:remove', FLOATING.ipv4);
      await until("a host's address", () => namedHost(lab, laptop));
      return answers.size === 1 ? [] : [`${NAME} changed: ${[...answers].join(', ')}`];
    },
  },
  'web-ports': {
    about: 'The cluster opens ports 80 and 443 under traffic, while another program has port 80 on one host',
    failsNothing: true,
    run: async (lab) => {
      await using laptop = await Avahi.start(lab.network.laptop, 'laptop', lab.dir);
      const busy = await namedHost(lab, laptop);
      const [command, ...args] = inNetwork(busy.network, process.execPath);
      const listens = 'net.createServer().listen(80, () => console.log())';
      const other = spawn(command, [...args, '-e', listens], { stdio: ['ignore', 'pipe', 'ignore'] });
      using _ = { [Symbol.dispose]: (): void => void other.kill() };
      await once(other.stdout, 'data');
      await busy.kith('cluster:set', 'web-ports=80,443');
      const isTold = await finds(lab.first, 'web_port_closed');
      await until('the name to avoid that host', async () => (await visit(lab, laptop, NAME, 80)) === '200');
      other.kill();
      await until('the host to take port 80', async () => !(await finds(lab.first, 'web_port_closed')));
      const dashboard = await visit(lab, laptop, 'kith.local', 80);
      await busy.kith('cluster:set', 'web-ports=off');
      return [
        ...(isTold ? [] : ['kith doctor does not report the taken port']),
        ...(dashboard === '200' ? [] : [`kith.local answered ${dashboard}`]),
      ];
    },
  },
};

async function namedHost(lab: Lab, client: Avahi, name = NAME): Promise<LabHost> {
  const address = await client.resolve(name);
  const host = lab.hosts.find(({ index }) => lab.network.address(index) === address);
  if (host === undefined) throw new Error(`${name} resolves to ${address ?? 'nothing'}, which is not a host`);
  return host;
}

/** Waits until the name leads to another host, and the app answers there. */
async function leaves(lab: Lab, laptop: Avahi, host: LabHost, after: string): Promise<void> {
  const began = performance.now();
  await until(`${NAME} to leave ${host.name}`, async () => (await namedHost(lab, laptop)) !== host);
  const seconds = ((performance.now() - began) / 1_000).toFixed(1);
  await until('the app to answer', async () => (await visit(lab, laptop, NAME, 8001)) === '200');
  process.stdout.write(`       ${NAME} led to another host ${seconds} s after ${after}\n`);
}

/** The status of a browser's request from the laptop, after redirects. */
async function visit(lab: Lab, laptop: Avahi, name: string, port: number): Promise<string> {
  const [command, ...args] = inNetwork(lab.network.laptop, 'curl');
  const target = ['--connect-to', `::${await laptop.resolve(name)}:`, `http://${name}:${port}/`];
  const flags = [
    '-skL',
    '--noproxy',
    '*',
    '-m',
    '20',
    '-H',
    'Accept: application/xhtml+xml',
    '-o',
    '/dev/null',
  ];
  return (await run(command, [...args, ...flags, '-w', '%{http_code}', ...target])).stdout;
}
