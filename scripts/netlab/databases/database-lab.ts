import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Engine } from '../../../src/ledger/volumes/roles-types.ts';
import { atInternalHost } from '../../../src/names/internal-host.ts';
import { must, run } from '../../lib/kith.ts';
import type { LabHost } from '../host.ts';
import { Lab } from '../lab.ts';
import { monotonicMs } from '../laptop/plan.ts';
import { cutOff } from '../rounds/links.ts';
import { until } from '../until.ts';
import { Clients, type Access } from './clients.ts';
import { APP, Server } from './server.ts';
import type { Verdict } from './verdict.ts';

const TIMEOUT_MS = 3_000;

/** A lab with one add-on. It remembers the faults that it injects, so that `heal` can undo them. */
export class DatabaseLab implements AsyncDisposable {
  readonly lab: Lab;
  readonly server: Server;
  readonly clients: Clients;
  /** Hosts that were off or cut off, whose writers therefore had to wait. */
  readonly struck: Set<LabHost> = new Set();
  readonly #off = new Set<LabHost>();
  readonly #urls = new Map<LabHost, string>();
  readonly #notes: { readonly note: string; readonly endedAt: number }[] = [];

  private constructor(lab: Lab, engine: Engine) {
    this.lab = lab;
    this.server = new Server(engine, () => this.running);
    this.clients = new Clients(engine);
  }

  static async open(engine: Engine, hosts: number, seed: number): Promise<DatabaseLab> {
    return new DatabaseLab(await Lab.open({ hosts, seed, hasDisk: false, isBare: true }), engine);
  }

  get running(): readonly LabHost[] {
    return this.lab.others(...this.#off);
  }

  /** Reads the URL only here, so writers fail if it ever changes. */
  async createAddon(): Promise<void> {
    const url = await this.server.create();
    for (const host of this.lab.hosts)
      this.#urls.set(host, atInternalHost(url, await listeningAddress(host, new URL(url).port)));
    await this.clients.prepare(this.access(this.lab.first));
  }

  /** Each host gets a writer that waits forever, as most apps do, and one that reconnects after a timeout. */
  startWriters(): void {
    for (const [{ name, network }, url] of this.#urls) {
      this.clients.add(network, [
        { name: `${name}-patient`, url, timeoutMs: null },
        { name: `${name}-hasty`, url, timeoutMs: TIMEOUT_MS },
      ]);
    }
  }

  access(host: LabHost): Access {
    return { network: host.network, url: this.#urls.get(host) ?? '' };
  }

  /** Waits for a new write by each writer on these hosts. */
  async written(hosts: readonly LabHost[] = this.running): Promise<void> {
    const since = monotonicMs();
    for (const { name } of hosts)
      for (const kind of ['patient', 'hasty']) await this.clients.written(`${name}-${kind}`, since);
  }

  async mustStayDown(ms: number, why: string): Promise<void> {
    const since = monotonicMs();
    await this.lab.hold(ms);
    const ack = this.clients.acks(since).find(({ sentAt }) => sentAt > since);
    if (ack !== undefined) throw new Error(`${ack.id} was acknowledged although ${why}`);
  }

  /** Waits until the server has its follower and all writers write, then reads the rows. */
  async check(): Promise<Verdict> {
    const { primary } = await this.server.ready();
    await this.written();
    return this.clients.check(this.access(primary));
  }

  async cutPower(...hosts: readonly LabHost[]): Promise<void> {
    for (const host of hosts) this.#markOff(host, 'loses power');
    await Promise.all(hosts.map((host) => this.lab.cutPower(host)));
  }

  async endAgent(host: LabHost, signal: NodeJS.Signals): Promise<void> {
    this.#markOff(host, `gets ${signal}`);
    // The router outlives the other signals.
    if (signal !== 'SIGTERM') this.struck.delete(host);
    await host.endAgent(signal);
  }

  async boot(host: LabHost, env: Readonly<Record<string, string>> = {}): Promise<void> {
    this.note(`${host.name} boots`);
    await this.lab.network.setCable(host.index, 'up');
    await host.start([], env);
    this.#off.delete(host);
  }

  async isolate(host: LabHost): Promise<void> {
    this.note(`${host.name} is cut off`);
    this.struck.add(host);
    await this.lab.network.lose(cutOff(this.lab, host));
  }

  async heal(): Promise<void> {
    this.note('All faults end');
    await this.lab.network.lose([]);
    for (const { index } of this.lab.hosts) await this.lab.network.limitRate(index, null);
    await Promise.all([...this.#off].map((host) => this.boot(host)));
  }

  /** Adds a line to the writers' log. */
  note(note: string): void {
    this.#notes.push({ note, endedAt: monotonicMs() });
  }

  /** Saves the logs of the agents, the server and the writers. */
  async saveLogs(to: string): Promise<void> {
    this.lab.saveLogs(to);
    const zero = Date.now() - monotonicMs();
    const lines = [...this.#notes, ...this.clients.attempts]
      .map(({ endedAt, ...rest }) => `${new Date(zero + endedAt).toISOString()} ${JSON.stringify(rest)}\n`)
      .toSorted();
    writeFileSync(join(to, 'writers.log'), lines.join(''));
    const commands = {
      'server.log': ['logs', '-n', '1500', '-a', this.server.app],
      'info.log': [`${this.server.topic}:info`, '-a', APP],
    };
    for (const [file, args] of Object.entries(commands))
      writeFileSync(join(to, file), `${await this.running[0]?.kith(...args).catch(String)}\n`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.clients[Symbol.dispose]();
    await this.lab[Symbol.asyncDispose]();
  }

  #markOff(host: LabHost, what: string): void {
    this.note(`${host.name} ${what}`);
    this.#off.add(host);
    this.struck.add(host);
  }
}

/** The address that `kith.internal` stands for on this host. */
function listeningAddress({ name, network }: LabHost, port: string): Promise<string> {
  return until(`${name} to open port ${port}`, async () => {
    const { stdout } = must(await run('ss', ['--net', network, '-Hltn', `sport = :${port}`]));
    return /\b127\.[\d.]+/.exec(stdout)?.[0];
  });
}
