import type { AppId } from '../../../src/ids.ts';
import type { LogLine } from '../../../src/monitoring/logs/line.ts';
import {
  BATCH_BYTES_MAX,
  encodeBatch,
  toWireLine,
  wireBytes,
  type LogBatch,
  type WireLine,
} from '../../../src/monitoring/logs/wire.ts';
import type { Mesh } from '../../../src/interfaces/mesh.ts';
import type { LogRing } from './ring.ts';

const BATCH_MS = 50;
/** More than this in one tick is a flood. */
const BATCHES_MAX = 8;
const LINES_MAX = 500;

export function logTopic(app: AppId): string {
  return `kith/logs/${app}`;
}

/**
 * Gossips one app's new lines in batches, but only while its topic has subscribers. Gossip has no flow control, so in a
 * flood it carries only the end of each tick. Watchers notice the missing numbers and fetch the lines at their own pace.
 */
export class LogPublisher {
  readonly #mesh: Mesh;
  readonly #topic: string;
  readonly #ring: LogRing;
  #sentSeq: number;
  #timer: NodeJS.Timeout | null = null;

  constructor(mesh: Mesh, app: AppId, ring: LogRing) {
    this.#mesh = mesh;
    this.#topic = logTopic(app);
    this.#ring = ring;
    this.#sentSeq = ring.loadedSeq;
  }

  /** Schedules a send of the ring's new lines. */
  wake(): void {
    this.#timer ??= setTimeout(() => this.#tick(), BATCH_MS).unref();
  }

  stop(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
  }

  #tick(): void {
    const { boot, seq } = this.#ring.position;
    const from = seq - this.#sentSeq > LINES_MAX ? seq - 1 : this.#sentSeq;
    this.#timer = null;
    this.#sentSeq = seq;
    if (!this.#mesh.hasSubscribers(this.#topic)) return;
    const batches = toBatches(boot, this.#ring.after(from));
    for (const batch of batches.length > BATCHES_MAX ? batches.slice(-1) : batches) {
      this.#mesh.publish(this.#topic, encodeBatch(batch));
    }
  }
}

function toBatches(boot: number, lines: readonly LogLine[]): readonly LogBatch[] {
  const batches: { boot: number; seq: number; lines: WireLine[]; bytes: number }[] = [];
  for (const line of lines) {
    const bytes = wireBytes(line);
    const last = batches.at(-1);
    if (
      last === undefined ||
      last.seq + last.lines.length !== line.seq ||
      last.bytes + bytes > BATCH_BYTES_MAX
    ) {
      batches.push({ boot, seq: line.seq, lines: [toWireLine(line)], bytes });
    } else {
      last.lines.push(toWireLine(line));
      last.bytes += bytes;
    }
  }
  return batches;
}
