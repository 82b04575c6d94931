import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { constants } from 'node:os';
import type { Duplex, Readable, Writable } from 'node:stream';
import { setImmediate as turn, setTimeout as sleep } from 'node:timers/promises';
import { FrameDecoder } from '../../../../src/api/dynos/attach-frames.ts';
import { ALIVE_MS, watchAddress } from '../lib/watch-address.ts';
import { Attachment } from './attachment.ts';
import type { LogRing } from './log-ring.ts';
import { LogSink } from './log-sink.ts';
import { exceedsMemory, forbidForks } from './memory-use.ts';
import {
  dynoProcesses,
  killTargets,
  signalAll,
  type ProcessEntry,
} from '../../../lib/processes/process-tree.ts';
import { SET_UP_MS_MAX, type DynoRecord, type Exit, type Launch } from './protocol.ts';
import { closeChildEnds, openStdio, type Stdio } from './stdio.ts';
import { watchSetUp } from './watch-set-up.ts';

/** Dynos share the host's network. */
const LOOPBACK = ['127.0.0.1', '::1'];

/** Maximum wait for the output to close, since an escaped process may hold it open. */
const LAST_OUTPUT_MS = 1_000;
const KILL_ROUNDS_MAX = 100;
const ROUNDS_BEFORE_STOP = 3;

/** The parts of a dyno that must outlive the agent: its process, stdio, recent output and exit code. */
export class KeptDyno {
  readonly id: string;
  readonly #launch: Launch;
  readonly #child: ChildProcess;
  readonly #stdio: Stdio;
  readonly #log: LogSink;
  readonly #outputClosed: Promise<void>;
  readonly #attachment: Attachment | null;
  /** Notifies the agent link of new output or state. */
  readonly #changed: () => void;
  #isStarted = false;
  #listening = false;
  #host: string | null = null;
  #wasChecked = false;
  #outOfMemory = false;
  #exited: Exit | null = null;
  #isEnding = false;
  readonly #ended = Promise.withResolvers<void>();
  #stopWatch: () => void = () => {};

  private constructor(launch: Launch, child: ChildProcess, stdio: Stdio, log: LogSink, changed: () => void) {
    this.id = launch.dyno;
    this.#launch = launch;
    this.#child = child;
    this.#stdio = stdio;
    this.#log = log;
    this.#changed = changed;
    // A broken pipe, or EIO from a terminal with no processes, is a normal end of stdio. `close` follows.
    stdio.output.on('error', () => {});
    stdio.input?.on('error', () => {});
    const endOfInput = launch.stdio.tag === 'tty' ? '\u0004' : null;
    this.#attachment = stdio.input === null ? null : new Attachment(stdio.output, stdio.input, endOfInput);
    this.#outputClosed = new Promise((resolve) => {
      stdio.output.once('close', () => {
        log.end();
        resolve();
      });
    });
    child.once('exit', (status, signal) => void this.#onExit(status, signal));
  }

  /** Throws if the process cannot be spawned. Call `started` to learn whether the dyno came up. */
  static async spawn(launch: Launch, changed: () => void): Promise<KeptDyno> {
    const log = new LogSink(changed);
    const stdio = openStdio(launch, (data) => log.push(data));
    try {
      const [file, ...args] = launch.argv;
      const child = spawn(file, args, {
        cwd: launch.cwd,
        env: { ...launch.env },
        // With a terminal, `setsid` in argv creates the session, and must not already be a group leader.
        detached: launch.stdio.tag !== 'tty',
        stdio: [stdio.childIn, stdio.childOut, stdio.childErr, 'pipe', 'pipe'],
        ...(launch.uid === null ? {} : { uid: launch.uid, gid: launch.uid }),
      });
      if (child.pid === undefined) await once(child, 'spawn');
      return new KeptDyno(launch, child, stdio, log, changed);
    } catch (error) {
      stdio.output.destroy();
      stdio.input?.destroy();
      throw error;
    } finally {
      closeChildEnds(stdio);
    }
  }

  get ring(): LogRing {
    return this.#log.ring;
  }

  get isStarted(): boolean {
    return this.#isStarted;
  }

  get isTaken(): boolean {
    return this.#attachment === null || this.#attachment.isTaken;
  }

  /** Whether the client receives stdout and stderr as attach frames. */
  get isSplit(): boolean {
    const { stdio } = this.#launch;
    return stdio.tag === 'pipes' && stdio.errPath !== undefined;
  }

  get ended(): Promise<void> {
    return this.#ended.promise;
  }

  get isSilent(): boolean {
    return this.#stdio.output.destroyed;
  }

  get isRunning(): boolean {
    return this.#isStarted && !this.#isEnding;
  }

  /** The config vars in the wrapper's input format: everything up to the last NUL, which precedes the command. */
  get environment(): string {
    const { secrets } = this.#launch;
    return secrets.slice(0, secrets.lastIndexOf('\0') + 1);
  }

  record(): DynoRecord {
    return {
      dyno: this.id,
      labels: this.#launch.labels,
      pid: this.#pid,
      ownUid: this.#launch.ownUid,
      containment: this.#launch.containment,
      port: this.#launch.port,
      listening: this.#listening,
      host: this.#host,
      exited: this.#exited,
    };
  }

  /** Resolves when the wrapper writes a byte to descriptor 3. Otherwise rejects with the dyno's output. */
  async started(msMax: number = SET_UP_MS_MAX): Promise<void> {
    const [, , , ready, secrets] = this.#child.stdio as unknown as [null, null, null, Readable, Writable];
    secrets.on('error', () => {});
    secrets.end(this.#launch.secrets);
    const { promise, resolve } = Promise.withResolvers<string | null>();
    using _ = watchSetUp(this.#pid, msMax, (ms) => resolve(`it did not start within ${ms / 1000} s`));
    ready.once('data', () => resolve(null));
    for (const event of ['close', 'error']) ready.on(event, () => resolve('it ended before it had started'));
    const failure = await promise;
    ready.destroy();
    if (failure !== null) {
      await this.kill();
      await this.#ended.promise;
      throw new Error(this.#lastWords() || failure);
    }
    this.#isStarted = true;
    this.#changed();
    if (this.#isEnding) return;
    const { port, isUdpOnly } = this.#launch;
    if (port === null || isUdpOnly === true) {
      const timer = setTimeout(() => this.#onListening(), ALIVE_MS);
      this.#stopWatch = () => clearTimeout(timer);
    } else {
      this.#stopWatch = watchAddress(LOOPBACK, port, ({ host }) => {
        this.#host = host;
        this.#onListening();
      });
    }
  }

  signal(signal: NodeJS.Signals): void {
    if (this.#isEnding) return;
    if (signal === 'SIGKILL') void this.kill();
    else signalAll(dynoProcesses(this.#pid, this.#launch.containment), signal);
  }

  /** Kills the whole dyno if it exceeded its memory limit, even if only one process was responsible. */
  checkMemory(processes: () => readonly ProcessEntry[], mayHaveKilled: boolean): void {
    if (!this.isRunning || this.#outOfMemory) return;
    if (this.#wasChecked && !mayHaveKilled && typeof this.#launch.cgroup?.oom === 'string') return;
    this.#wasChecked = true;
    if (!exceedsMemory(this.#pid, this.#launch, processes)) return;
    this.#outOfMemory = true;
    void this.kill();
  }

  /** Kills repeatedly until no process is left, because a process may fork between scans. */
  async kill(): Promise<void> {
    const { containment, cgroup } = this.#launch;
    if (containment.tag !== 'family') forbidForks(cgroup);
    for (let round = 0; round < KILL_ROUNDS_MAX; round += 1) {
      // A pid namespace dies with its first process.
      if (this.#isEnding && containment.tag === 'namespace') return;
      // Stop processes that fork faster than they are killed. Stopped processes still count towards the limit.
      if (round >= ROUNDS_BEFORE_STOP) signalAll(killTargets(this.#pid, containment), 'SIGSTOP');
      const targets = killTargets(this.#pid, containment);
      if (targets.length === 0) return;
      signalAll(targets, 'SIGKILL');
      await sleep(Math.min(2 + round, 20));
    }
  }

  attach(client: Duplex): void {
    this.#attachment?.connect(client);
  }

  resize(columns: number, rows: number): void {
    if (!this.#isEnding) this.#stdio.resize?.(columns, rows);
  }

  get #pid(): number {
    return this.#child.pid ?? -1;
  }

  #onListening(): void {
    this.#listening = true;
    this.#changed();
  }

  async #onExit(status: number | null, signal: NodeJS.Signals | null): Promise<void> {
    this.#outOfMemory ||= exceedsMemory(this.#pid, this.#launch, () => []);
    this.#isEnding = true;
    this.#stopWatch();
    const { output } = this.#stdio;
    // Kill any daemons that the dyno left behind. They may be holding the output open.
    await this.kill();
    if (this.#attachment === null) {
      // After a host stall the timer fires immediately, so allow one more event loop turn to read pending output.
      await Promise.race([this.#outputClosed, sleep(LAST_OUTPUT_MS).then(() => turn())]);
      output.destroy();
      await this.#outputClosed;
    } else if (this.#launch.containment.tag === 'family') {
      // Processes that escaped from an exec command live on in the dyno and may hold its output open.
      void this.#attachment.lastOutput(LAST_OUTPUT_MS);
    }
    // Report signal n as 128 + n, as shells, containers and Heroku do. A namespaced dyno exposes only that form.
    this.#exited = {
      status: signal === null ? status : 128 + constants.signals[signal],
      signal,
      outOfMemory: this.#outOfMemory,
    };
    this.#ended.resolve();
    this.#changed();
  }

  #lastWords(): string {
    if (this.#attachment === null) {
      return this.ring
        .read(0, 4_000)
        .map(([, , text]) => text)
        .join('; ');
    }
    const early = this.#attachment.early();
    const said = this.isSplit ? new FrameDecoder().push(early).map(({ payload }) => payload) : [early];
    return Buffer.concat(said).toString('utf8').trim().slice(-4_000);
  }
}
