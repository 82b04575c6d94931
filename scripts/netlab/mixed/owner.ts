import type { PeerResource } from '../../../src/api/hosts/peer.ts';
import { builtLauncher } from '../../lib/built-kith.ts';
import { kith } from '../../lib/kith.ts';
import type { LabHost } from '../host.ts';
import { until } from '../until.ts';
import { askDoctor } from './doctor.ts';
import { hintedCommands } from './hints.ts';
import type { MixedLab } from './mixed-lab.ts';
import type { Temper } from './plan.ts';

const HINTS_PER_HOST = 4;
/** Longer than a patient volume's lease, for which a takeover may wait. */
const COMMAND_MS = 420_000;
/** Lets the clients meet a second writer. */
const WATCH_MS = 15_000;

/** A person who types commands during an outage, and confirms every question. A command may fail. */
export class Owner {
  readonly #home: MixedLab;
  readonly #temper: Temper;
  #removal: { readonly host: LabHost; readonly by: LabHost } | null = null;

  constructor(home: MixedLab, temper: Temper) {
    this.#home = home;
    this.#temper = temper;
  }

  async act(): Promise<void> {
    const { lab, running, sound } = this.#home;
    if (this.#temper === 'hasty') await this.#overruleSilent(sound, 'peers:replace');
    else
      for (const host of lab.pick(lab.hosts.length).filter((each) => running.includes(each)))
        await (this.#temper === 'worried'
          ? this.#followHints(host)
          : this.#overruleSilent(host, 'peers:recover', '--force'));
    await lab.hold(WATCH_MS);
  }

  /** Follows the hint that a removed host gives once the faults have ended. */
  async bringBack(): Promise<void> {
    if (this.#removal === null) return;
    const [home, { host, by }] = [this.#home, this.#removal];
    await until(
      `${host.name} to learn of its removal`,
      async () => (await askDoctor(home, host))?.some(({ id }) => id === 'peer_removed'),
      2_000,
    );
    await host.kith('join', await home.lab.invite(by));
    home.remark(`${host.name} joined again`);
  }

  async #followHints(host: LabHost): Promise<void> {
    const home = this.#home;
    const typed = new Set<string>();
    while (typed.size < HINTS_PER_HOST) {
      // Hosts that remove each other become two clusters, which the lab cannot go on with.
      const offered = hintedCommands((await askDoctor(home, host)) ?? []).filter(
        (args) => !typed.has(args.join()) && (this.#removal === null || !isRemoval(args)),
      );
      const args = offered[Math.floor(home.lab.draw() * offered.length)];
      if (args === undefined) break;
      typed.add(args.join());
      await this.#type(host, args);
    }
    if (typed.size === 0) home.remark(`At ${host.name}, doctor offered no command`);
  }

  async #overruleSilent(at: LabHost, command: string, ...flags: readonly string[]): Promise<void> {
    const judged = async (): Promise<readonly PeerResource[] | false> => {
      const peers = await at.api<readonly PeerResource[]>('GET', '/kith/peers');
      return peers.every(({ state }) => state !== 'restarting') && peers;
    };
    for (const { name, state } of await until('a dead agent to count as down', judged, 1_000, COMMAND_MS))
      if (state !== 'alive' && this.#removal === null) await this.#type(at, [command, name, ...flags]);
  }

  async #type(at: LabHost, args: readonly string[]): Promise<void> {
    const home = this.#home;
    home.note(`The owner types at ${at.name}: kith ${args.join(' ')}`);
    const { status, stdout, stderr } = await kith(at.dir, args, {
      program: builtLauncher(),
      withinMs: COMMAND_MS,
    });
    const [, name] = /Add --confirm (\S+) to proceed/.exec(stderr) ?? [];
    if (name !== undefined && !args.includes('--confirm'))
      return this.#type(at, [...args, '--confirm', name]);
    home.note(`${stderr}${stdout}`);
    const outcome = status === 0 ? 'done' : stderr.trim().split('\n').slice(-2).join(' ');
    home.remark(`At ${at.name}, \`kith ${args.join(' ')}\`: ${outcome}`);
    const host = home.lab.hosts.find((each) => each.name === args[1]);
    if (status === 0 && isRemoval(args) && host !== undefined) this.#removal = { host, by: at };
  }
}

function isRemoval([command]: readonly string[]): boolean {
  return command === 'peers:replace' || command === 'peers:remove';
}
