import { randomUUID } from 'node:crypto';
import { join } from 'node:path';
import pino from 'pino';
import { LogDrains } from '../../../agent/monitoring/log-drains/log-drains.ts';
import { openLogs } from '../../../agent/monitoring/logs/logs.ts';
import type { AppId, LogDrainId, PeerId } from '../../../src/ids.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { FoundLogDrain } from '../../../src/ledger/log-drains/drain-duties.ts';
import type { Logs } from '../../../src/interfaces/logs.ts';
import { MemoryNetwork, type MemoryMesh } from '../../helpers/memory-mesh.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { testChores } from '../../helpers/chores.ts';
import { SyslogReceiver } from './receivers.ts';

export const APP = 'a0000000-0000-4000-8000-000000000001' as AppId;

/** Numbered lines, with both bounds included. */
export function numbers(from: number, to: number): readonly string[] {
  return Array.from({ length: to - from + 1 }, (_, i) => `line ${from + i}`);
}

/** A peer with its own logs. The test assigns log drains to it. */
export class DrainPeer implements AsyncDisposable {
  readonly mesh: MemoryMesh;
  readonly logs: Logs;
  readonly drains: LogDrains;
  readonly #carrying = new Map<LogDrainId, { stop: AbortController; ended: Promise<void> }>();

  constructor(mesh: MemoryMesh, logs: Logs, drains: LogDrains) {
    this.mesh = mesh;
    this.logs = logs;
    this.drains = drains;
  }

  say(...texts: readonly string[]): void {
    for (const text of texts) this.logs.append({ app: APP, source: 'app', process: 'web.1', text });
  }

  /** Assigns the log drain to this peer. */
  carry(drain: LogDrainId): void {
    const stop = new AbortController();
    const ended = this.drains.work({ kind: 'drain', key: `drain/${drain}` }, stop.signal);
    this.#carrying.set(drain, { stop, ended });
  }

  /** Unassigns the log drain and waits for its worker to stop. */
  async leave(drain: LogDrainId): Promise<void> {
    const carried = this.#carrying.get(drain);
    this.#carrying.delete(drain);
    carried?.stop.abort();
    await carried?.ended;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const drain of this.#carrying.keys()) await this.leave(drain);
    await this.drains[Symbol.asyncDispose]();
    await this.logs[Symbol.asyncDispose]();
    await this.mesh[Symbol.asyncDispose]();
  }
}

/** A few peers that share an app and its drains. */
export class DrainStage implements AsyncDisposable {
  readonly network = new MemoryNetwork();
  readonly peers: DrainPeer[] = [];
  /** What the peers logged, at `info` and above. */
  readonly logged: string[] = [];
  readonly #dir: string;
  readonly #answerMs: number;
  readonly #drains = new Map<
    LogDrainId,
    { url: string; token: string; createdAt: number; sealed: Uint8Array }
  >();

  /** @param answerMs response timeout; must exceed any stall of a busy host, or a batch would be sent twice */
  constructor(dir: string, answerMs = 15_000) {
    this.#dir = dir;
    this.#answerMs = answerMs;
  }

  /** Reusing a name simulates a restart of that peer. */
  async add(name: string): Promise<DrainPeer> {
    const mesh = this.network.add(name);
    const log = pino({ level: 'info' }, { write: (line: string) => this.logged.push(line) });
    const others = (): readonly PeerId[] => mesh.connected();
    const logs = await openLogs({
      chores: testChores(),
      dir: join(this.#dir, name),
      mesh,
      members: others,
      log,
      now: Date.now,
      checkMs: 200,
    });
    const drains = new LogDrains({
      path: join(this.#dir, `${name}-cursors.json`),
      mesh,
      logs,
      find: (id) => this.#find(id),
      open: (_app, _key, sealed) => Buffer.from(sealed).toString(),
      others,
      rules: { allowed: ['127.0.0.1'] },
      answerMs: this.#answerMs,
      // Must exceed any stall of a busy host, or lines in flight would be sent twice.
      finishMs: 15_000,
      log,
    });
    const peer = new DrainPeer(mesh, logs, drains);
    this.peers.push(peer);
    return peer;
  }

  drain(url: string, id = randomUUID() as LogDrainId): LogDrainId {
    this.#drains.set(id, { url, token: `d.${id}`, createdAt: Date.now() - 60_000, sealed: Buffer.from(url) });
    return id;
  }

  /** Changes the log drain's URL. */
  redirect(id: LogDrainId, url: string): void {
    const drain = this.#drains.get(id);
    if (drain !== undefined) this.#drains.set(id, { ...drain, url, sealed: Buffer.from(url) });
  }

  #find(id: LogDrainId): FoundLogDrain | null {
    const found = this.#drains.get(id);
    if (found === undefined) return null;
    const { token, createdAt, sealed } = found;
    const drain = { id, token, url: sealed, addon: null, hasRules: true, createdAt, updatedAt: createdAt };
    // oxlint-disable-next-line typescript/no-unsafe-type-assertion -- of the app nothing but its id counts here
    return { app: { id: APP } as App, drain };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    for (const peer of this.peers) await peer[Symbol.asyncDispose]();
  }
}

export type DrainScene = AsyncDisposable & {
  readonly stage: DrainStage;
  readonly receiver: SyslogReceiver;
  /** Points to `receiver`. */
  readonly drain: LogDrainId;
};

/** Creates a stage with one log drain and its receiver, but no peers yet. */
export async function openScene(): Promise<DrainScene> {
  const parts = new AsyncDisposableStack();
  const { path } = parts.use(await tempDir());
  const stage = parts.use(new DrainStage(path));
  const receiver = parts.use(await SyslogReceiver.open());
  const drain = stage.drain(`syslog://127.0.0.1:${receiver.port}`);
  return { stage, receiver, drain, [Symbol.asyncDispose]: () => parts.disposeAsync() };
}
