import { connect, type Socket } from 'node:net';
import type { ReplicationInfo } from '../../../../../src/data/databases/redis/replication-info.ts';
import type { ReplicaDyno } from '../../../../../src/interfaces/replicas.ts';
import type { ServerFault } from '../../../../../src/lib/reports/replica.ts';

const PROBE_MS = 3_000;
const FAILURES_MIN = 3;
/** Redis has one thread. If it answers this often on the old connection and not on the new one, it is not just busy. */
const UNANSWERED_STEPS = 4;
/** Other errors, such as a lack of file descriptors, are the agent's own. */
const REFUSALS = new Set(['ECONNREFUSED', 'ECONNRESET']);
/** A nearly full server accepts some writes, so a rejected one counts for this long. */
const REJECTED_MS = 60_000;
const NEARLY_FULL = 0.9;

export const TOO_MANY_CLIENTS = 'max number of clients';

export type RedisFault = Exclude<ServerFault, 'damaged'>;

export const PROBLEMS: Readonly<Record<RedisFault, string>> = {
  disk: 'Redis cannot write to its volume. Check the free space on its host',
  refuses: 'Redis accepts no new connections',
  too_many_clients: 'Redis has reached its limit of connections',
  memory_full: 'Redis is out of memory',
};

/** Finds out whether a new client could write, without writing. */
export class ClientProbe implements Disposable {
  readonly #dyno: ReplicaDyno;
  #socket: Socket | null = null;
  #probesAt = 0;
  #steps = 0;
  #failures = 0;
  #isCrowded = false;
  #rejections = Infinity;
  #rejectedAt = -Infinity;

  constructor(dyno: ReplicaDyno) {
    this.#dyno = dyno;
  }

  /** Call after each answer on the driver's connection. */
  step(info: ReplicationInfo): RedisFault | null {
    const now = performance.now();
    this.#steps += 1;
    if (now >= this.#probesAt && (this.#socket === null || this.#steps >= UNANSWERED_STEPS)) this.#probe(now);
    if (info.rejectedForMemory > this.#rejections) this.#rejectedAt = now;
    this.#rejections = info.rejectedForMemory;
    if (info.cannotWrite) return 'disk';
    if (this.#failures >= FAILURES_MIN) return 'refuses';
    if (info.role !== 'primary') return null;
    if (this.#isCrowded) return 'too_many_clients';
    const hasRejected = now - this.#rejectedAt < REJECTED_MS && info.memoryShare > NEARLY_FULL;
    return hasRejected || (info.memoryShare > 1 && !info.evicts) ? 'memory_full' : null;
  }

  [Symbol.dispose](): void {
    this.#socket?.destroy();
    this.#socket = null;
  }

  #probe(now: number): void {
    if (this.#socket !== null) this.#fail();
    const address = this.#dyno.address();
    if (address === null) return;
    this.#probesAt = now + PROBE_MS;
    this.#steps = 0;
    this.#socket = connect(address.port, address.host)
      .once('data', (reply: Buffer) => {
        this.#failures = 0;
        this.#isCrowded = reply.includes(TOO_MANY_CLIENTS);
        this[Symbol.dispose]();
      })
      .on('error', ({ code = '' }: NodeJS.ErrnoException) =>
        REFUSALS.has(code) ? this.#fail() : this[Symbol.dispose](),
      );
    // Redis answers that a password is required, which is proof enough.
    this.#socket.write('PING\r\n');
  }

  #fail(): void {
    this.#failures += 1;
    this[Symbol.dispose]();
  }
}
