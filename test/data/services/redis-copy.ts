import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync, symlinkSync } from 'node:fs';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { join } from 'node:path';
import { Duplex } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect } from 'vitest';
import { redisReplica } from '../../../agent/data/databases/redis/replica/driver.ts';
import { RECORDS } from '../../../agent/data/databases/redis/replica/server-state.ts';
import { parseReplicationInfo } from '../../../src/data/databases/redis/replication-info.ts';
import { parseStamp, positionOf } from '../../../src/data/databases/redis/stamps.ts';
import type { ReplicaDriver, ReplicaDyno } from '../../../src/interfaces/replicas.ts';
import type { ExecSession, ExecSpec } from '../../../src/interfaces/runtime.ts';
import type { Observation, Order } from '../../../src/data/roles/replica-types.ts';
import { send } from '../addons/redis-process.ts';
import { eventually } from '../../helpers/eventually.ts';
import { owner, ServiceProcess } from './service-process.ts';

/** A folder with another version of `redis-server` and `redis-cli`, or Valkey's. */
const PROGRAMS = process.env['TEST_REDIS_BIN'];
const HOST = '127.0.0.1';

/** A real server whose driver repeats `order`, and a relay through which it reaches `other`. */
export class RedisCopy implements AsyncDisposable {
  readonly service: ServiceProcess;
  other: RedisCopy = this;
  order: Order | null = null;
  seen: Observation = { tag: 'unknown' };
  execs = 0;
  /** The relay passes nothing to this copy, and does not tell the other one when it hangs up. */
  isDeaf = false;
  readonly #relay = createServer((socket) => this.#forward(socket));
  #driver: ReplicaDriver | null = null;
  #steps = 0;
  #loop = Promise.resolve();

  private constructor(service: ServiceProcess) {
    this.service = service;
    if (PROGRAMS !== undefined) symlinkSync(PROGRAMS, join(service.home, 'bin'));
  }

  static async start(replicated: 'yes' | 'no'): Promise<RedisCopy> {
    const copy = new RedisCopy(await ServiceProcess.make('redis'));
    await once(copy.#relay.listen(0, HOST), 'listening');
    await copy.boot(replicated);
    return copy;
  }

  get url(): string {
    return `redis://kith:${encodeURIComponent(this.service.password)}@${HOST}:${this.service.port}`;
  }

  send(...words: readonly string[]): Promise<unknown> {
    return send(this.url, ...words);
  }

  /** The file to which Redis appends. */
  get appendedFile(): string {
    const folder = join(this.service.volume, 'redis', 'appendonlydir');
    return join(folder, readdirSync(folder).find((name) => name.endsWith('.incr.aof')) ?? '');
  }

  /** The content of each set of files that was set aside. */
  get kept(): readonly string[] {
    const { volume } = this.service;
    return readdirSync(volume)
      .filter((name) => name.startsWith('redis-kept-'))
      .map((name) => join(volume, name, 'appendonlydir'))
      .map((folder) =>
        readdirSync(folder)
          .map((name) => readFileSync(join(folder, name), 'latin1'))
          .join(),
      );
  }

  get position(): number {
    return 'position' in this.seen ? this.seen.position : NaN;
  }

  /** Waits until this primary has stamped all writes, and returns their position. */
  stamped(): Promise<number> {
    return eventually(async () => {
      const stamp = parseStamp(String(await send(`${this.url}/1`, 'HGET', RECORDS, 'stamp')));
      const { runId, changes, areFilesStill } = parseReplicationInfo(String(await this.send('INFO')));
      return areFilesStill && stamp.changes === `${runId}-${changes}`
        ? positionOf(stamp.number, false)
        : null;
    });
  }

  /** Acts like a disk that is full. */
  async limitFiles(bytes: number | 'unlimited'): Promise<void> {
    const [, pid] = /process_id:(\d+)/.exec(String(await this.send('INFO', 'server'))) ?? [];
    execFileSync('prlimit', [`--pid=${pid}`, `--fsize=${bytes}:`], owner);
  }

  async boot(replicated: 'yes' | 'no'): Promise<void> {
    this.order = null;
    this.service.start({ KITH_REPLICATED: replicated });
    await this.service.opened();
    this.startAgent();
  }

  async stop(signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    await this.stopAgent();
    await this.service.stop(signal);
  }

  get dyno(): ReplicaDyno {
    return {
      address: () => ({ host: HOST, port: this.service.port }),
      upstream: { host: HOST, port: (this.#relay.address() as AddressInfo).port },
      env: { ADMIN_PASSWORD: this.service.password },
      secret: 'c0ffee',
      exec: async (spec) => this.#exec(spec),
    };
  }

  startAgent(): void {
    this.#driver = redisReplica(this.dyno, this.service.volume);
    this.#loop = this.#drive(this.#driver);
  }

  async stopAgent(): Promise<void> {
    this.#driver = null;
    await this.#loop;
  }

  async steps(count: number): Promise<void> {
    const last = this.#steps + count;
    await eventually(() => this.#steps > last);
  }

  /** Gives the order, and waits until a later step reports `wanted`. */
  async obey(order: Order | null, wanted: object): Promise<void> {
    this.order = order;
    await this.steps(1);
    await eventually(() => {
      expect(this.seen, this.service.said.slice(-1_500)).toMatchObject(wanted);
      return true;
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.stopAgent();
    await this.service[Symbol.asyncDispose]();
    this.#relay.close();
  }

  async #drive(driver: ReplicaDriver): Promise<void> {
    while (this.#driver === driver) {
      this.seen = await driver
        .step(this.order)
        .catch((error: unknown) => ({ tag: 'unknown', problem: String(error) }));
      this.#steps += 1;
      await sleep(50);
    }
    await driver[Symbol.asyncDispose]();
  }

  #exec({ command, env }: ExecSpec): ExecSession {
    this.execs += 1;
    const child = spawn('bash', ['-c', command], {
      env: { ...env, HOME: this.service.home, PATH: `${this.service.home}/bin:/usr/bin:/bin` },
      ...owner,
    });
    return {
      stdio: Duplex.from(child.stdout),
      resize: async () => {},
      isRunning: async () => child.exitCode === null,
      ended: once(child, 'close').then(() => ({ status: child.exitCode, signal: child.signalCode })),
    };
  }

  #forward(near: Socket): void {
    const far = connect(this.other.service.port, HOST);
    for (const socket of [near, far]) socket.setNoDelay().on('error', () => {});
    near.on('data', (chunk) => far.write(chunk)).on('close', () => this.isDeaf || far.destroy());
    far.on('data', (chunk) => (this.isDeaf ? far.pause() : near.write(chunk))).on('close', () => near.end());
  }
}
