import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Engine } from '../../../src/ledger/volumes/roles-types.ts';
import { atInternalHost } from '../../../src/lib/names/internal-host.ts';
import { must, run } from '../../lib/kith.ts';
import { FaultLab } from '../fault-lab.ts';
import type { LabHost } from '../host.ts';
import { Lab, type LabOptions } from '../lab.ts';
import { monotonicMs } from '../laptop/plan.ts';
import { until } from '../until.ts';
import { Clients, type Access } from './clients.ts';
import { APP, Server } from './server.ts';
import type { Verdict } from './verdict.ts';

const TIMEOUT_MS = 3_000;

/** A lab with one add-on. */
export class DatabaseLab extends FaultLab {
  readonly server: Server;
  readonly #urls = new Map<LabHost, string>();

  private constructor(lab: Lab, engine: Engine) {
    super(lab, new Clients(engine));
    this.server = new Server(engine, () => this.running);
  }

  static async open(engine: Engine, options: LabOptions): Promise<DatabaseLab> {
    return new DatabaseLab(await Lab.open({ ...options, isBare: true }), engine);
  }

  /** Reads the URL only here, so writers fail if it ever changes. */
  async createAddon(): Promise<void> {
    await this.lab.first.api('POST', '/apps', { name: APP });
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

  /** Waits until the kernel takes this host's new connections straight to the server. */
  async shortcutAt({ name, network }: LabHost): Promise<void> {
    await until(`a shortcut to the server on ${name}`, async () => {
      const { stdout } = must(await run('ip', ['netns', 'exec', network, 'nft', 'list', 'ruleset']));
      if (/set detoured \{[^}]*elements/.test(stdout)) return false;
      return /set open \{[^}]*elements/.test(stdout) && stdout.includes('dnat to 127.');
    });
  }

  /** Waits for a new write by each writer on these hosts. */
  async written(hosts: readonly LabHost[] = this.running): Promise<void> {
    const since = monotonicMs();
    for (const { name } of hosts)
      for (const kind of ['patient', 'hasty']) await this.clients.written(`${name}-${kind}`, since);
  }

  /** Waits until the server has its follower and all writers write, then reads the rows. */
  async check(): Promise<Verdict> {
    const { primary } = await this.server.ready();
    await this.written();
    return this.clients.check(this.access(primary));
  }

  /** Saves the logs of the agents, the server and the writers. */
  override async saveLogs(to: string): Promise<void> {
    await super.saveLogs(to);
    const commands = {
      'server.log': ['logs', '-n', '1500', '-a', this.server.app],
      'info.log': [`${this.server.topic}:info`, '-a', APP],
    };
    for (const [file, args] of Object.entries(commands))
      writeFileSync(join(to, file), `${await this.running[0]?.kith(...args).catch(String)}\n`);
  }
}

/** The address that `kith.internal` stands for on this host. */
function listeningAddress({ name, network }: LabHost, port: string): Promise<string> {
  return until(`${name} to open port ${port}`, async () => {
    const { stdout } = must(await run('ss', ['--net', network, '-Hltn', `sport = :${port}`]));
    return /\b127\.[\d.]+/.exec(stdout)?.[0];
  });
}
