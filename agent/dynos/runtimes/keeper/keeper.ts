import type { Socket } from 'node:net';
import { messageOf } from '../../../../src/errors.ts';
import { onJsonLines } from '../../../lib/processes/json-lines.ts';
import { AgentLink } from './agent-link.ts';
import { KeptDyno } from './kept-dyno.ts';
import { watchKills } from './memory-use.ts';
import { listProcesses, type ProcessEntry } from '../../../lib/processes/process-tree.ts';
import { NOT_RUNNING, type AttachAnswer, type Greeting, type Launch, type Request } from './protocol.ts';
import { readLine } from './read-line.ts';
import { startOrphanKiller } from './orphan-killer.ts';
import { QUIET_MS_MAX } from './watch-set-up.ts';

const GREETING_BYTES_MAX = 4_096;
const GREETING_MS_MAX = 5_000;
const IDLE_EXIT_MS = 60_000;
const MEMORY_CHECK_MS = 500;
const EXEC_CLAIM_MS = 30_000;

/** The parent of a peer's dyno processes. Runs them, buffers their output and reports to the connected agent. */
export class Keeper {
  readonly #dynos = new Map<string, KeptDyno>();
  /** Exec commands in running dynos. Each lasts only as long as its client. */
  readonly #execs = new Map<string, KeptDyno>();
  readonly #orphanMarker: string;
  readonly #isReachable: () => boolean;
  readonly #exit: () => void;
  readonly #mayHaveKilled = watchKills();
  #link: AgentLink | null = null;
  #hasOrphanKiller = false;
  #idleTimer: NodeJS.Timeout | undefined;
  #memoryTimer: NodeJS.Timeout | undefined;

  /**
   * @param orphanMarker common prefix of the markers of dynos without a namespace
   * @param isReachable whether an agent could still find this keeper's socket
   */
  constructor(orphanMarker: string, isReachable: () => boolean, exit: () => void) {
    this.#orphanMarker = orphanMarker;
    this.#isReachable = isReachable;
    this.#exit = exit;
    this.#armIdleExit();
  }

  /** Polls memory usage while there are dynos. */
  #watchMemory(): void {
    if (this.#memoryTimer !== undefined) return;
    this.#memoryTimer = setTimeout(() => {
      this.#memoryTimer = undefined;
      if (this.#dynos.size === 0) return;
      let listed: readonly ProcessEntry[] | undefined;
      const mayHaveKilled = this.#mayHaveKilled();
      for (const dyno of this.#dynos.values())
        dyno.checkMemory(() => (listed ??= listProcesses()), mayHaveKilled);
      this.#watchMemory();
    }, MEMORY_CHECK_MS);
  }

  async onConnection(socket: Socket): Promise<void> {
    socket.on('error', () => {});
    try {
      const greeting = JSON.parse(await readLine(socket, GREETING_BYTES_MAX, GREETING_MS_MAX)) as Greeting;
      if (greeting.tag === 'agent') this.#serveAgent(socket);
      else this.#serveClient(socket, greeting.dyno);
    } catch (error) {
      console.error('rejected a connection', String(error));
      socket.destroy();
    }
  }

  /** Serves one agent at a time. A new connection replaces the previous one. */
  #serveAgent(socket: Socket): void {
    const link = new AgentLink(socket);
    this.#link?.send({ tag: 'superseded' });
    this.#link?.close();
    this.#link = link;
    for (const exec of this.#execs.values()) void this.#endExec(exec);
    clearTimeout(this.#idleTimer);
    socket.on('end', () => socket.destroy());
    socket.on('close', () => {
      if (this.#link !== link) return;
      this.#link = null;
      for (const exec of this.#execs.values()) void this.#endExec(exec);
      this.#armIdleExit();
    });
    onJsonLines(socket, (value) => void this.#answer(link, value as Request & { readonly id: number }));
  }

  #serveClient(socket: Socket, id: string): void {
    const exec = this.#execs.get(id);
    if (exec !== undefined) socket.once('close', () => void this.#endExec(exec));
    const dyno = exec ?? this.#dynos.get(id);
    if (dyno === undefined || dyno.isTaken) {
      const reason =
        dyno === undefined ? 'there is no such dyno' : 'it is detached or has already had a client';
      socket.end(`${JSON.stringify({ reason } satisfies AttachAnswer)}\n`);
      return;
    }
    socket.write(`${JSON.stringify({ isSplit: dyno.isSplit } satisfies AttachAnswer)}\n`);
    dyno.attach(socket);
  }

  async #answer(link: AgentLink, request: Request & { readonly id: number }): Promise<void> {
    try {
      link.send({ tag: 'reply', id: request.id, value: await this.#perform(link, request) });
    } catch (error) {
      const reason = messageOf(error);
      link.send({ tag: 'refused', id: request.id, reason });
    }
    if (request.tag === 'shutdown') setImmediate(this.#exit);
  }

  async #perform(link: AgentLink, request: Request): Promise<unknown> {
    switch (request.tag) {
      case 'ping':
        return null;
      case 'list':
        return [...this.#dynos.values()].map((dyno) => dyno.record());
      case 'follow':
        for (const dyno of this.#dynos.values()) {
          const told = request.told[dyno.id];
          if (told !== undefined) link.follow(dyno, told);
        }
        return null;
      case 'spawn':
        return await this.#spawn(link, request.launch);
      case 'exec':
        return await this.#exec(link, request.dyno, request.launch);
      case 'signal':
        return this.#kept(request.dyno)?.signal(request.signal) ?? null;
      case 'resize':
        return this.#kept(request.dyno)?.resize(request.columns, request.rows) ?? null;
      case 'remove':
        return await this.#remove(link, request.dyno);
      case 'shutdown':
        return await this.#killAll();
      default:
        throw new Error(
          `the keeper does not support the request "${String((request as { tag: unknown }).tag)}"`,
        );
    }
  }

  async #spawn(link: AgentLink, launch: Launch): Promise<unknown> {
    if (this.#dynos.has(launch.dyno)) throw new Error('it is already running');
    if (launch.containment.tag === 'marker' && !this.#hasOrphanKiller) {
      this.#hasOrphanKiller = true;
      startOrphanKiller(this.#orphanMarker);
    }
    const dyno = await KeptDyno.spawn(launch, () => this.#link?.wake());
    this.#dynos.set(launch.dyno, dyno);
    this.#watchMemory();
    link.follow(dyno, null);
    try {
      await dyno.started();
    } catch (error) {
      await this.#remove(link, launch.dyno);
      throw error;
    }
    return dyno.record();
  }

  async #exec(link: AgentLink, id: string, launch: Launch): Promise<null> {
    const dyno = this.#dynos.get(id);
    if (dyno === undefined || !dyno.isRunning) throw new Error(NOT_RUNNING);
    const secrets = dyno.environment + launch.secrets;
    const exec = await KeptDyno.spawn({ ...launch, secrets }, () => this.#link?.wake());
    this.#execs.set(exec.id, exec);
    link.follow(exec, null);
    try {
      // Its caller does not wait for long, and the command must not run after the caller has left.
      await exec.started(QUIET_MS_MAX);
    } catch (error) {
      link.unfollow(exec.id);
      await this.#endExec(exec);
      throw dyno.isRunning ? error : new Error(NOT_RUNNING);
    }
    setTimeout(() => {
      if (!exec.isTaken) void this.#endExec(exec);
    }, EXEC_CLAIM_MS).unref();
    return null;
  }

  /** A command that has closed its output is about to exit. Killing it would lose its exit status. */
  async #endExec(exec: KeptDyno): Promise<void> {
    if (!exec.isSilent) await exec.kill();
    await exec.ended;
    this.#execs.delete(exec.id);
  }

  #kept(id: string): KeptDyno | undefined {
    return this.#dynos.get(id) ?? this.#execs.get(id);
  }

  async #remove(link: AgentLink, id: string): Promise<null> {
    const dyno = this.#dynos.get(id);
    this.#dynos.delete(id);
    link.unfollow(id);
    await dyno?.kill();
    return null;
  }

  async #killAll(): Promise<null> {
    await Promise.all([...this.#dynos.values()].map((dyno) => dyno.kill()));
    return null;
  }

  /** With no agent connected, exits if there are no dynos or if no agent can find the socket to adopt them. */
  #armIdleExit(): void {
    clearTimeout(this.#idleTimer);
    this.#idleTimer = setTimeout(() => {
      if (this.#link !== null) return;
      if (this.#dynos.size > 0 && this.#isReachable()) this.#armIdleExit();
      else void this.#killAll().then(this.#exit);
    }, IDLE_EXIT_MS);
  }
}
