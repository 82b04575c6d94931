import { copyFileSync, existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { nextRandom } from '../../src/prng.ts';
import { Askers } from './askers.ts';
import { allAlive, settle } from './check.ts';
import { LabHost } from './host.ts';
import { disposeOnInterrupt, sweepAfterExit } from './interrupt.ts';
import { LargeDisks } from './library/disks.ts';
import { LabNas } from './nas.ts';
import { LabNetwork } from './network.ts';
import { APP_SOURCE, LEDGER_APP, WEB_APP, Writers } from './writers.ts';

const FIRST_SETTLE_MS = 120_000;

export type LabOptions = {
  readonly hosts: number;
  readonly seed: number;
  /** Hosts use the real disk, which cannot be struck. Benchmarks need that, because an image slows every sync. */
  readonly usesRealDisk?: true;
  /** Each host runs a separate Docker Engine. */
  readonly hasDocker?: true;
  /** Settings for all agents. */
  readonly env?: Readonly<Record<string, string>>;
  /** Only the agents run, without apps, requests or writes. */
  readonly isBare?: true;
  /** Only the first host runs, until `joinOthers`. */
  readonly startsAlone?: true;
  /** The caller formats the disks and starts the hosts. */
  readonly startsOff?: true;
};

/** A cluster of real agents, one per network namespace, under constant requests and writes. */
export class Lab implements AsyncDisposable {
  static #count = 0;
  readonly dir = mkdtempSync(join(tmpdir(), 'kith-netlab-'));
  readonly hosts: readonly LabHost[];
  readonly network: LabNetwork;
  readonly askers = new Askers();
  readonly writers: Writers;
  readonly #onInterrupt = disposeOnInterrupt(this);
  readonly #usesRealDisk: boolean;
  #random: number;

  private constructor(network: LabNetwork, { hosts, seed, env, hasDocker, usesRealDisk }: LabOptions) {
    sweepAfterExit(this.dir);
    this.#usesRealDisk = usesRealDisk === true;
    this.network = network;
    this.hosts = Array.from(
      { length: hosts },
      (_, index) => new LabHost(index, this.dir, network.namespace(index), env, hasDocker),
    );
    this.writers = new Writers(this.hosts, seed, join(this.dir, 'source'));
    this.#random = seed;
  }

  static async open(options: LabOptions): Promise<Lab> {
    Lab.#count += 1;
    const lab = new Lab(
      await LabNetwork.open(`kith-lab-${process.pid}-${Lab.#count}`, options.hosts),
      options,
    );
    if (options.startsOff) return lab;
    try {
      if (!options.usesRealDisk) for (const { disk } of lab.hosts) await disk.format();
      await lab.first.start();
      if (options.startsAlone) return lab;
      await lab.joinOthers();
      await (options.isBare ? allAlive(lab.hosts) : lab.#startApps());
      return lab;
    } catch (error) {
      await lab[Symbol.asyncDispose]();
      throw error;
    }
  }

  get first(): LabHost {
    return this.host(0);
  }

  host(index: number): LabHost {
    const host = this.hosts[index];
    if (host === undefined)
      throw new Error(`The lab has ${this.hosts.length} hosts, none with index ${index}`);
    return host;
  }

  /** A seeded random number in [0, 1). */
  draw(): number {
    const { value, state } = nextRandom(this.#random);
    this.#random = state;
    return value;
  }

  /** Picks `count` different hosts at random. */
  pick(count: number): readonly LabHost[] {
    const left = [...this.hosts];
    return Array.from({ length: count }, () => left.splice(Math.floor(this.draw() * left.length), 1)).flat();
  }

  others(...without: readonly LabHost[]): readonly LabHost[] {
    return this.hosts.filter((host) => !without.includes(host));
  }

  /** Unlike `LabHost.powerOff`, this also ends the kernel: it loses its cache, answers no ARP and resets no connection. */
  async cutPower(...hosts: readonly LabHost[]): Promise<void> {
    await Promise.all(hosts.map(({ index }) => this.network.setCable(index, 'down')));
    for (const host of hosts) host.powerOff();
    if (!this.#usesRealDisk) await Promise.all(hosts.map(({ disk }) => disk.loseCache()));
    await Promise.all(hosts.map(({ index }) => this.network.resetKernel(index)));
  }

  async restorePower(host: LabHost): Promise<void> {
    await this.network.setCable(host.index, 'up');
    await host.start();
  }

  /** Waits while a fault is in effect. */
  async hold(ms: number): Promise<void> {
    await sleep(ms);
  }

  async invite(from: LabHost): Promise<string> {
    return (await from.kith('invite')).split('\n').at(-1) ?? '';
  }

  /** Copies the agents' logs to a folder that outlives the lab. */
  saveLogs(to: string): void {
    mkdirSync(to, { recursive: true });
    for (const { dir, name } of this.hosts)
      if (existsSync(`${dir}.log`)) copyFileSync(`${dir}.log`, join(to, `${name}.log`));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.writers[Symbol.asyncDispose]();
    await this.askers[Symbol.asyncDispose]();
    await new LabNas(this.dir)[Symbol.asyncDispose]();
    for (const host of this.hosts) host.retire();
    for (const { cgroups } of this.hosts) await cgroups[Symbol.asyncDispose]();
    for (const { engine } of this.hosts) await engine?.removeCgroups();
    for (const { disk } of this.hosts) await disk[Symbol.asyncDispose]();
    await new LargeDisks(this.dir)[Symbol.asyncDispose]();
    await this.network[Symbol.asyncDispose]();
    rmSync(this.dir, { recursive: true, force: true, maxRetries: 10, retryDelay: 100 });
    this.#onInterrupt[Symbol.dispose]();
  }

  async joinOthers(env: Readonly<Record<string, string>> = {}): Promise<void> {
    const { first } = this;
    const tokens: string[] = [];
    for (let count = 1; count < this.hosts.length; count += 1) tokens.push(await this.invite(first));
    await Promise.all(this.others(first).map((host, at) => host.start(['--join', tokens[at] ?? ''], env)));
  }

  async #startApps(): Promise<void> {
    const { first } = this;
    await first.kith('apps:create', LEDGER_APP, '--no-remote');
    await this.createApp(WEB_APP, APP_SOURCE);
    await first.kith('ps:scale', 'web=3', 'worker=1', '-a', WEB_APP);
    const { problems } = await settle(this.hosts, new Map(), FIRST_SETTLE_MS);
    if (problems.length > 0) throw new Error(`The cluster did not come up: ${problems.join('; ')}`);
    for (const host of this.hosts) this.askers.add(host, WEB_APP);
    this.writers.start();
  }

  /** Deploys an app for one round. Disposing the result destroys the app. */
  async temporaryApp(app: string, source = APP_SOURCE): Promise<AsyncDisposable> {
    await this.createApp(app, source);
    return { [Symbol.asyncDispose]: () => this.first.api('DELETE', `/apps/${app}`) };
  }

  async createApp(name: string, source: string, buildpack: string = 'procfile'): Promise<void> {
    const { first } = this;
    await first.api('POST', '/apps', { name });
    await first.api('PUT', `/apps/${name}/buildpack-installations`, { updates: [{ buildpack }] });
    await first.kith('builds:create', '--source', source, '-a', name);
  }
}
