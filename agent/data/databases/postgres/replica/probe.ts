import { once } from 'node:events';
import { access, constants, statfs } from 'node:fs/promises';
import { connect } from 'node:net';
import {
  damageOfRow,
  faultOfError,
  faultOfRow,
  MARK_BAD_PAGES,
  PROBE_QUERY,
  UNANSWERED,
  type Fault,
  type ProbeRow,
} from '../../../../../src/data/databases/postgres-probe.ts';
import { PASSWORD_VAR } from '../../../../../src/lib/databases/servers.ts';
import { SEGMENT_BYTES } from '../../../../../src/data/wal-history/wal.ts';
import type { ReplicaDyno } from '../../../../../src/interfaces/replicas.ts';
import { Connection } from './connection.ts';
import type { ScriptState } from './control.ts';

/** Each login costs the server a process. */
const EVERY_MS = 8_000;
const RETRY_MS = 1_000;
const FAILURES_MIN = 3;
const QUERY_MS = 3_000;
const KNOCK_MS = 8_000;
/** Of the 16 steps during a knock. A busy host is slow for them too. */
const ANSWERS_MIN = 12;
/** The server answers an SSLRequest before it reads a table or takes a lock. */
const SSL_REQUEST = Buffer.from('0000000804d2162f', 'hex');

/** Tries in the background what a new client would, but writes nothing. */
export class Probe {
  readonly #dyno: ReplicaDyno;
  readonly #folder: string;
  #phase: ScriptState['phase'] = 'busy';
  #isLooking: boolean = false;
  #dueAt: number = 0;
  #answers: number = 0;
  #failures: number = 0;
  #fault: Fault | null = null;
  #damage: Fault | null = null;

  constructor(dyno: ReplicaDyno, folder: string) {
    this.#dyno = dyno;
    this.#folder = folder;
  }

  get found(): Fault | null {
    return this.#fault ?? this.#damage;
  }

  get needsSteps(): boolean {
    return this.#isLooking || this.#failures > 0;
  }

  notePhase(phase: ScriptState['phase']): void {
    if (phase === this.#phase) return;
    [this.#phase, this.#failures, this.#dueAt] = [phase, 0, 0];
    if (this.#fault?.fault !== 'disk') this.#fault = null;
  }

  /** The dyno has answered on a connection that was already open. */
  noteAnswer(): void {
    this.#answers += 1;
  }

  poll(): void {
    if (this.#isLooking || performance.now() < this.#dueAt) return;
    this.#isLooking = true;
    void this.#look().finally(() => (this.#isLooking = false));
  }

  async #look(): Promise<void> {
    const phase = this.#phase;
    const found = (await diskFault(this.#folder)) ?? (await this.#logIn());
    if (phase !== this.#phase) return;
    this.#failures = found === null ? 0 : this.#failures + 1;
    const isCertain = found === null || found === UNANSWERED || this.#failures >= FAILURES_MIN;
    if (isCertain) this.#fault = found;
    this.#dueAt = performance.now() + (isCertain ? EVERY_MS : RETRY_MS);
  }

  async #logIn(): Promise<Fault | null> {
    if (!['alone', 'leading', 'standby'].includes(this.#phase)) return null;
    // The role for replication comes with the first order.
    const admin = { user: 'kith', password: this.#dyno.env[PASSWORD_VAR] ?? '' };
    using connection = new Connection(this.#dyno, QUERY_MS, this.#phase === 'alone' ? admin : undefined);
    try {
      const [row] = await connection.query<ProbeRow>(PROBE_QUERY);
      if (row === undefined) return null;
      // The next probe tries again.
      if (row.hasNewBadPages && !row.isMarked) await connection.query(MARK_BAD_PAGES).catch(() => null);
      this.#damage = damageOfRow(row);
      return faultOfRow(row);
    } catch (error) {
      const { code, message } = error as NodeJS.ErrnoException;
      return code === undefined ? await this.#knock() : faultOfError(code, message);
    }
  }

  /** Tells a server that takes no connections from one that is slow. */
  async #knock(): Promise<Fault | null> {
    const address = this.#dyno.address();
    if (address === null) return null;
    const [before, signal] = [this.#answers, AbortSignal.timeout(KNOCK_MS)];
    const socket = connect(address)
      .unref()
      .on('error', () => {});
    socket.write(SSL_REQUEST);
    await once(socket, 'data', { signal }).catch(() => null);
    socket.destroy();
    // A server that is alone gets few steps, and its fault causes no switch.
    const needed = this.#phase === 'alone' ? 1 : ANSWERS_MIN;
    const isProven = this.#answers - before >= needed || this.#fault === UNANSWERED;
    return signal.aborted && isProven ? UNANSWERED : null;
  }
}

/** PostgreSQL stops if it cannot create its next WAL segment. It cannot use the space that is reserved for root. */
async function diskFault(folder: string): Promise<Fault | null> {
  const disk = (state: string): Fault => ({ fault: 'disk', problem: `The server's disk is ${state}` });
  try {
    const { blocks, bavail, bsize, files, ffree } = await statfs(folder);
    if ((blocks > 0 && bavail * bsize < SEGMENT_BYTES) || (files > 0 && ffree === 0)) return disk('full');
    await access(folder, constants.W_OK);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'EROFS') return disk('read-only');
    if (code === 'EIO') return disk('failing');
  }
  return null;
}
