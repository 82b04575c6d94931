import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import type { AddressInfo, Socket } from 'node:net';
import { join } from 'node:path';
import { Duplex } from 'node:stream';
import { expect } from 'vitest';
import { postgresReplica } from '../../../agent/data/databases/postgres/replica/driver.ts';
import type { LeadOrder } from '../../../src/data/databases/postgres-replica.ts';
import type { ReplicaDriver } from '../../../src/interfaces/replicas.ts';
import type { ExecSession } from '../../../src/interfaces/runtime.ts';
import type { Observation, Order } from '../../../src/data/roles/replica-types.ts';
import { query } from '../addons/postgres-process.ts';
import { eventually } from '../../helpers/eventually.ts';
import { owner, ServiceProcess } from './service-process.ts';

export const SECRET = '5ec2e75ec2e7';
export const IDLE: Order = { tag: 'idle' };
const HOST = '127.0.0.1';

/** A real server with its driver. */
export class Copy {
  readonly service: ServiceProcess;
  readonly #upstreamPort: number;
  #driver: ReplicaDriver | null = null;
  /** Lines that drivers have sent to the script. */
  messages = 0;
  /** The secret of the next driver. */
  secret = SECRET;

  constructor(service: ServiceProcess, upstreamPort: number) {
    this.service = service;
    this.#upstreamPort = upstreamPort;
  }

  get url(): string {
    return `postgres://kith:${encodeURIComponent(this.service.password)}@${HOST}:${this.service.port}/postgres`;
  }

  /** The first value that a statement returns. */
  async sql(statement: string): Promise<unknown> {
    return Object.values((await query(this.url, statement))?.[0] ?? {})[0];
  }

  async start(env: Record<string, string> = {}): Promise<void> {
    await this.kill();
    // Each dyno has its own home folder.
    rmSync(join(this.service.home, '.kith-postgresql'), { force: true });
    this.service.start({ KITH_REPLICATED: 'yes', ...env });
  }

  async kill(): Promise<void> {
    await this.service.stop('SIGKILL');
    await this.dropDriver();
  }

  async dropDriver(): Promise<void> {
    await this.#driver?.[Symbol.asyncDispose]();
    this.#driver = null;
  }

  /** Puts a shell script in front of a program, from the next start on. */
  replace(program: string, script: string): void {
    mkdirSync(join(this.service.home, 'bin'), { recursive: true });
    const text = `#!/bin/bash\n${script}\nPATH=/usr/bin:/bin exec ${program} "$@"\n`;
    writeFileSync(join(this.service.home, 'bin', program), text, { mode: 0o755 });
  }

  step(order: Order | null): Promise<Observation> {
    this.#driver ??= postgresReplica(
      {
        address: () => ({ host: HOST, port: this.service.port }),
        upstream: { host: HOST, port: this.#upstreamPort },
        env: { ADMIN_PASSWORD: this.service.password },
        secret: this.secret,
        formerSecrets: [SECRET],
        exec: ({ command }) => Promise.resolve(this.#exec(command)),
      },
      this.service.volume,
    );
    return this.#driver.step(order);
  }

  async checkFiles(): Promise<boolean | undefined> {
    return await this.#driver?.checkFiles?.(60_000);
  }

  async until(order: Order | null, wanted: object): Promise<Observation> {
    const check = async (): Promise<Observation> => {
      const seen = await this.step(order);
      expect(seen, JSON.stringify(seen)).toMatchObject(wanted);
      return seen;
    };
    return await eventually(check).catch((cause: unknown) => {
      throw new Error(`${String(cause)}\n${this.service.said.slice(-3_000)}`);
    });
  }

  async idlePosition(): Promise<number> {
    const seen = await this.until(IDLE, { tag: 'idle' });
    return seen.tag === 'idle' ? seen.position : NaN;
  }

  #exec(command: string): ExecSession {
    const { home } = this.service;
    const env = { HOME: home, PATH: '/usr/bin:/bin' };
    const child = spawn('bash', ['-c', `exec 2>&1; ${command}`], { cwd: home, env, ...owner });
    const stdio = Duplex.from({ readable: child.stdout, writable: child.stdin });
    stdio.on('error', () => {}).on('data', () => (this.messages += 1));
    return {
      stdio,
      resize: () => Promise.resolve(),
      isRunning: () => Promise.resolve(child.exitCode === null),
      ended: once(child, 'close').then(() => ({ status: child.exitCode, signal: child.signalCode })),
    };
  }
}

/** Two copies, and a relay that holds connections as a router does. */
export class Pair implements AsyncDisposable {
  primary!: Copy;
  follower!: Copy;
  isLossless = true;
  #epoch = 1;
  #target: Copy | null = null;
  readonly #sockets = new Set<Socket>();
  readonly #relay = createServer({ noDelay: true }, (client) => {
    this.#keep(client);
    if (this.#target === null) return;
    const server = connect({ host: HOST, port: this.#target.service.port, noDelay: true });
    this.#keep(server);
    server.on('error', () => client.destroy());
    client.on('error', () => server.destroy());
    client.pipe(server).pipe(client);
  });

  static async make(): Promise<Pair> {
    const pair = new Pair();
    await once(pair.#relay.listen(0, HOST), 'listening');
    const { port } = pair.#relay.address() as AddressInfo;
    pair.primary = new Copy(await ServiceProcess.make('postgresql'), port);
    pair.follower = new Copy(await ServiceProcess.make('postgresql'), port);
    return pair;
  }

  get name(): string {
    return `epoch_${this.#epoch}`;
  }

  lead(changes: Partial<LeadOrder> = {}): Order {
    return { tag: 'lead', follower: this.name, waits: true, flushes: false, isTakeover: false, ...changes };
  }

  follow(mayRebuild = true): Order {
    return { tag: 'follow', name: this.name, mayRebuild, ...(this.isLossless && { isLossless: true }) };
  }

  /** Leaves connections open, but passes nothing on. */
  split(): void {
    this.#target = null;
    for (const socket of this.#sockets) socket.unpipe().pause();
  }

  route(): void {
    if (this.#target === this.primary) return;
    for (const socket of this.#sockets) socket.destroy();
    this.#target = this.primary;
  }

  async promote(isTakeover = true): Promise<void> {
    [this.primary, this.follower] = [this.follower, this.primary];
    this.#epoch += 1;
    await this.primary.until(this.lead({ waits: false, isTakeover }), { tag: 'leading' });
  }

  async switchOver(): Promise<void> {
    await this.primary.idlePosition();
    await this.promote(false);
  }

  async sync(mayRebuild = true): Promise<void> {
    await this.primary.until(this.lead(), { tag: 'leading' });
    this.route();
    await this.follower.until(this.follow(mayRebuild), { isStreaming: true });
    await this.primary.until(this.lead(), { link: { isCaughtUp: true } });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    this.#relay.close();
    for (const copy of [this.primary, this.follower]) {
      await copy.dropDriver();
      await copy.service[Symbol.asyncDispose]();
    }
  }

  #keep(socket: Socket): void {
    this.#sockets.add(socket);
    socket.on('error', () => {}).on('close', () => this.#sockets.delete(socket));
  }
}
