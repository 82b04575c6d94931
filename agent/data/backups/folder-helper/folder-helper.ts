/*
 * A call into a dead share may never return, and four of those would use up the agent's thread pool. So each folder that
 * a user has named gets a process for its calls.
 *
 * When the folder stays silent, the waiting calls fail, and new ones fail at once. The process lives on, because a kill
 * does not take back a request that NFS has sent. The folder opens again once all old calls have returned, so a late
 * write or deletion cannot overtake a newer one.
 */
import { type ChildProcess, fork } from 'node:child_process';
import { extname, join } from 'node:path';
import { PlatformError } from '../../../../src/errors.ts';
import { deviceOf } from '../../../lib/files/device-of.ts';
import { SIDE_FLAGS } from '../../../lib/processes/compile-ahead.ts';
import type { Answer, Call } from './file-calls.ts';

/** Twice what a sleeping NAS needs to wake. */
export const SILENT_SECONDS_MAX = 60;
/** A restore may have run for days, so it outlasts the reboot of a NAS. */
const AWAY_SECONDS_MAX = 600;
/** While the folder still answers probes. A single call may read or delete a whole backup. */
const SLOW_SECONDS_MAX = 3_600;
const CLOSING_SECONDS_MAX = 3;
const PROBE_SECONDS = 5;
/** A FUSE program with one thread answers no probe during a sync, so written bytes earn time at this rate. */
const SYNC_BYTES_PER_SECOND = 512 * 1024;
/** Longer than the pauses of regular work, which would otherwise start a process each time. */
const IDLE_MS = 6 * 60_000;
/** Leaves a thread for the probe beside slow calls. */
const THREADS = 16;

export type HelperOwner = {
  isClosing(): boolean;
  onSilence(isSilent: boolean): void;
  onEnd(): void;
};
type Waiting = PromiseWithResolvers<unknown> & { readonly isProbe: boolean; readonly extraSeconds: number };

export class FolderHelper {
  readonly #path: string;
  readonly #owner: HelperOwner;
  readonly #child: ChildProcess;
  readonly #waiting = new Map<number, Waiting>();
  /** By the key of an open file. */
  readonly #writtenBytes = new Map<unknown, number>();
  #realPath: string;
  /** The device that the folder had when its calls were given up. */
  #stuckOn: string | null = null;
  #timer: NodeJS.Timeout | undefined;
  /** Counted in ticks, so that a stall of the agent is not blamed on the folder. */
  #silentSeconds = 0;
  #slowSeconds = 0;
  #count = 0;
  #hasOpenFiles = false;
  #hasEnded = false;

  constructor(path: string, owner: HelperOwner) {
    this.#path = path;
    this.#realPath = path;
    this.#owner = owner;
    // The argument only names the folder in `ps`.
    this.#child = fork(join(import.meta.dirname, `main${extname(import.meta.filename)}`), [path], {
      cwd: '/',
      env: { ...process.env, UV_THREADPOOL_SIZE: String(THREADS) },
      execArgv: SIDE_FLAGS,
      serialization: 'advanced',
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
    });
    this.#child.on('message', (answer: Answer) => this.#hear(answer));
    this.#child.on('error', (cause) => this.end(`failed: ${cause.message}`));
    this.#child.on('exit', (status, signal) => this.end(`ended with ${signal ?? `status ${status}`}`));
    this.#child.unref();
    this.#child.channel?.unref();
    this.call('realpath', [path]).then(
      (real) => (this.#realPath = String(real)),
      () => undefined,
    );
  }

  get isIdle(): boolean {
    return this.#waiting.size === 0 && !this.#hasOpenFiles;
  }

  call(name: Call['name'], values: Call['values'], isProbe: boolean = false): Promise<unknown> {
    if (this.#stuckOn !== null) return Promise.reject(this.#notResponding());
    if (this.#waiting.size === 0) {
      clearTimeout(this.#timer);
      this.#timer = setInterval(() => this.#tick(), 1_000);
    }
    const [key, data] = values;
    const bytes = this.#writtenBytes.get(key) ?? 0;
    if (name === 'append') this.#writtenBytes.set(key, bytes + (data as Uint8Array).length);
    if (name === 'close') this.#writtenBytes.delete(key);
    const extraSeconds = name === 'append' ? 0 : bytes / SYNC_BYTES_PER_SECOND;
    const waiting = { ...Promise.withResolvers<unknown>(), isProbe, extraSeconds };
    this.#count += 1;
    this.#waiting.set(this.#count, waiting);
    // Without a connection, an event follows that rejects the call.
    if (this.#child.connected) this.#child.send({ id: this.#count, name, values } satisfies Call);
    return waiting.promise;
  }

  end(how: string = 'was stopped'): void {
    if (this.#hasEnded) return;
    this.#hasEnded = true;
    clearTimeout(this.#timer);
    this.#child.kill('SIGKILL');
    for (const { reject } of this.#waiting.values())
      reject(new PlatformError('unavailable', `The process that works on "${this.#path}" ${how}`));
    this.#owner.onSilence(false);
    this.#owner.onEnd();
  }

  #hear({ id, result, error, hasOpenFiles }: Answer): void {
    const waiting = this.#waiting.get(id);
    if (waiting === undefined || this.#hasEnded) return;
    this.#waiting.delete(id);
    this.#hasOpenFiles = hasOpenFiles;
    if (error === undefined) waiting.resolve(result);
    else waiting.reject(Object.assign(new Error(error.message), error));
    if (this.#stuckOn !== null) {
      // This also closes the files of the work that has failed.
      if (this.#waiting.size === 0) this.end();
      return;
    }
    // The kernel can answer other calls from its cache, while the probe shows that the server is away.
    if (!this.#isProbing() || waiting.extraSeconds > 0) {
      if (this.#silentSeconds >= SILENT_SECONDS_MAX) this.#owner.onSilence(false);
      this.#silentSeconds = 0;
    }
    if (!waiting.isProbe) this.#slowSeconds = 0;
    if (this.#waiting.size > 0) return;
    clearInterval(this.#timer);
    if (this.isIdle)
      this.#timer = setTimeout(() => this.end(), this.#owner.isClosing() ? 0 : IDLE_MS).unref();
  }

  #tick(): void {
    this.#silentSeconds += 1;
    this.#slowSeconds += 1;
    const isProbeDue = this.#silentSeconds % PROBE_SECONDS === 0;
    if (this.#stuckOn !== null) {
      // Calls into a dead mount outlast `umount -l`, so a new mount needs a new process.
      if (isProbeDue && deviceOf(this.#realPath) !== this.#stuckOn) this.end();
      return;
    }
    // A share asks its server for the free space each time.
    if (isProbeDue && !this.#isProbing()) this.call('space', [this.#path], true).catch(() => undefined);
    if (this.#silentSeconds >= SILENT_SECONDS_MAX) this.#owner.onSilence(true);
    const extraSeconds = Math.max(...this.#waiting.values().map((each) => each.extraSeconds));
    const slowSecondsMax = this.#owner.isClosing() ? CLOSING_SECONDS_MAX : SLOW_SECONDS_MAX;
    if (this.#silentSeconds >= AWAY_SECONDS_MAX + extraSeconds || this.#slowSeconds >= slowSecondsMax)
      this.#giveUp();
  }

  #giveUp(): void {
    this.#stuckOn = deviceOf(this.#realPath);
    this.#timer?.unref();
    for (const { reject } of this.#waiting.values()) reject(this.#notResponding());
    if (!this.#owner.isClosing()) this.#owner.onSilence(true);
  }

  #isProbing(): boolean {
    return this.#waiting.values().some(({ isProbe }) => isProbe);
  }

  #notResponding(): PlatformError {
    return new PlatformError('unavailable', `The folder "${this.#path}" is not responding`, {
      hint: 'Check its NAS or disk',
    });
  }
}
