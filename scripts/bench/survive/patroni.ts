import { spawn, spawnSync } from 'node:child_process';
import { closeSync, mkdirSync, mkdtempSync, openSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { inNetwork } from '../../lib/agent-process.ts';
import { killHost } from '../../lib/host-processes.ts';
import { must, run } from '../../lib/kith.ts';
import { Clients, type Access } from '../../netlab/databases/clients.ts';
import { disposeOnInterrupt } from '../../netlab/interrupt.ts';
import { LabNetwork } from '../../netlab/network.ts';
import { until } from '../../netlab/until.ts';
import type { Contender } from './contender.ts';
import {
  API_PORT,
  databaseUrl,
  etcdArgs,
  patroniConfig,
  type Member,
  type Timings,
} from './patroni-config.ts';
import { AS_POSTGRES } from './plain-postgres.ts';

const HOSTS = [0, 1, 2];
const DATA_HOSTS = [0, 1];
const LOOK_MS = 1_000;
const TIMEOUT_MS = 3_000;

/** Such as "Patroni 3.0.2". Throws unless Patroni and etcd are installed. */
export function patroniName(): string {
  const [patroni, etcd] = ['patroni', 'etcd'].map((name) =>
    spawnSync(name, ['--version'], { encoding: 'utf8' }),
  );
  if (patroni?.status !== 0 || etcd?.status !== 0)
    throw new Error('This benchmark requires the packages patroni, python3-etcd and etcd-server');
  return patroni.stdout.trim().replace('patroni', 'Patroni');
}

/** Patroni in synchronous mode on two hosts, with etcd on all three. */
export class Patroni implements Contender {
  readonly clients: Clients = new Clients('postgresql');
  readonly #dir: string;
  readonly #network: LabNetwork;
  readonly #timings: Timings;
  readonly #onInterrupt = disposeOnInterrupt(this);
  #primary = 0;

  private constructor(dir: string, network: LabNetwork, timings: Timings) {
    this.#dir = dir;
    this.#network = network;
    this.#timings = timings;
  }

  static async open(timings: Timings): Promise<Patroni> {
    const dir = mkdtempSync(join(tmpdir(), 'kith-patroni-'));
    await using failed = new AsyncDisposableStack();
    const lab = failed.use(new Patroni(dir, await LabNetwork.open(basename(dir), HOSTS.length), timings));
    for (const member of lab.#members) mkdirSync(member.dir);
    must(await run('chown', ['-R', 'postgres:', dir]));
    for (const host of HOSTS) await lab.restorePower(host);
    await lab.clients.prepare(lab.access(await lab.ready()));
    failed.move();
    return lab;
  }

  /** Clients keep trying both servers, so no proxy's health check adds to Patroni's time. */
  startWriters(): void {
    for (const host of HOSTS) {
      const writers = DATA_HOSTS.map((server) => ({
        name: `${this.#member(host).name}-to-${server + 1}`,
        url: databaseUrl(this.#member(server)),
        timeoutMs: TIMEOUT_MS,
      }));
      this.clients.add(this.#network.namespace(host), writers);
    }
  }

  async ready(): Promise<number> {
    const find = async (): Promise<number | false> => {
      for (const host of DATA_HOSTS)
        if ((await this.#is(1 - host, 'synchronous')) && (await this.#is(host, 'primary'))) return host;
      return false;
    };
    this.#primary = await until("Patroni's synchronous standby", find, LOOK_MS);
    await this.#untilTrue("SELECT count(*) = 1 FROM pg_stat_replication WHERE sync_state = 'sync'");
    return this.#primary;
  }

  access(primary: number): Access {
    return { network: this.#network.namespace(primary), url: databaseUrl(this.#member(primary)) };
  }

  async cutPower(host: number): Promise<void> {
    await this.#network.setCable(host, 'down');
    killHost(this.#member(host).dir);
    for (const other of HOSTS) if (other !== host) await this.clients.written(this.#member(other).name);
  }

  async restorePower(host: number): Promise<void> {
    await this.#network.setCable(host, 'up');
    this.#spawn(host, 'etcd', etcdArgs(this.#member(host), this.#members));
    if (DATA_HOSTS.includes(host)) this.#startPatroni(host);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.clients[Symbol.dispose]();
    killHost(this.#dir);
    await this.#network[Symbol.asyncDispose]();
    rmSync(this.#dir, { recursive: true, force: true });
    this.#onInterrupt[Symbol.dispose]();
  }

  get #members(): readonly Member[] {
    return HOSTS.map((host) => this.#member(host));
  }

  #member(host: number): Member {
    const name = `host${host + 1}`;
    return { name, address: this.#network.address(host), dir: join(this.#dir, name) };
  }

  #startPatroni(host: number): void {
    const file = join(this.#member(host).dir, 'patroni.yml');
    const config = patroniConfig(this.#member(host), this.#members, this.#timings);
    writeFileSync(file, JSON.stringify(config), { mode: 0o644 });
    this.#spawn(host, 'patroni', [file]);
  }

  #spawn(host: number, program: string, args: readonly string[]): void {
    const { dir } = this.#member(host);
    const log = openSync(join(dir, `${program}.log`), 'a');
    const [command, ...front] = inNetwork(this.#network.namespace(host), 'unshare');
    spawn(command, [...front, '--ipc', ...AS_POSTGRES, program, ...args], {
      cwd: dir,
      env: { PATH: '/usr/bin:/bin', HOME: dir },
      stdio: ['ignore', log, log],
    });
    closeSync(log);
  }

  async #is(host: number, role: 'primary' | 'synchronous'): Promise<boolean> {
    const [command, ...front] = inNetwork(this.#network.namespace(host), 'curl');
    const url = `http://${this.#member(host).address}:${API_PORT}/${role}`;
    return (await run(command, [...front, '--fail', '--noproxy', '*', '--max-time', '5', url])).status === 0;
  }

  async #untilTrue(query: string): Promise<void> {
    const { network, url } = this.access(this.#primary);
    const [command, ...front] = inNetwork(network, 'psql');
    await until(
      query,
      async () => must(await run(command, [...front, '-XAtc', query, url])).stdout === 't\n',
      LOOK_MS,
    );
  }
}
