import { z } from 'zod';
import { PlatformError } from '../../../src/errors.ts';
import type { PeerId } from '../../../src/ids.ts';
import type { RunningBackup } from '../../../src/interfaces/backups.ts';
import { secondsLeft } from '../../../src/lib/text/time-left.ts';
import { idShape } from '../../lib/peer-service/shapes.ts';
import { askBackupPeer, type BackupRequest } from './backup-service.ts';
import type { BackupParts } from './parts.ts';

/** Short because a user is waiting for the list. */
const LIST_MS = 2_000;
const CANCEL_MS = 15_000;

const listed = z.array(
  z.object({
    schedule: z.string(),
    peer: idShape<PeerId>(),
    at: z.number(),
    doneBytes: z.number(),
    totalBytes: z.number().nullable(),
    secondsLeft: z.number().nullish(),
    part: z.string().optional(),
  }),
);

export type BackupJob = {
  /** Aborts when a user cancels the backup, or the agent stops. */
  readonly signal: AbortSignal;
  /** The part of the target's room that belongs to its disk's reserve, unless the backup may use that. */
  sparedBytes?: number;
  /** Lists the backup as running. */
  report(doneBytes: number, totalBytes: number | null, part?: string): void;
  /** Takes it off the list. The cleanup that follows can still be cancelled. */
  finish(): void;
};

/** A backup of the cluster counts each part from zero, so its progress names the part. */
export function jobOfPart(job: BackupJob, part: string): BackupJob {
  return { ...job, report: (doneBytes, totalBytes) => job.report(doneBytes, totalBytes, part) };
}

type Entry = { readonly schedule: string; readonly stop: AbortController; shown: RunningBackup | null };

/** The backups that run or wait for their turn. They are not in the ledger, so a crash leaves none listed. */
export class RunningBackups {
  readonly #parts: BackupParts;
  readonly #entries = new Set<Entry>();

  constructor(parts: BackupParts) {
    this.#parts = parts;
  }

  start(schedule: string): BackupJob & Disposable {
    const { localPeer, closing } = this.#parts;
    const entry: Entry = { schedule, stop: new AbortController(), shown: null };
    this.#entries.add(entry);
    const step = { began: 0, skippedBytes: 0 };
    return {
      signal: AbortSignal.any([closing, entry.stop.signal]),
      report(doneBytes, totalBytes, part) {
        const { shown } = entry;
        // The estimate starts again for each volume, and for each attempt.
        if (shown === null || shown.part !== part || shown.doneBytes === 0 || doneBytes < shown.doneBytes)
          Object.assign(step, { began: performance.now(), skippedBytes: doneBytes });
        entry.shown = {
          schedule,
          peer: localPeer.self,
          at: shown?.at ?? Date.now(),
          doneBytes,
          totalBytes,
          part,
          secondsLeft: secondsLeft({
            ...step,
            doneBytes,
            totalBytes,
            elapsedMs: performance.now() - step.began,
          }),
        };
      },
      finish() {
        entry.shown = null;
      },
      [Symbol.dispose]: () => void this.#entries.delete(entry),
    };
  }

  here(): readonly RunningBackup[] {
    return [...this.#entries].flatMap(({ shown }) => shown ?? []);
  }

  async everywhere(): Promise<readonly RunningBackup[]> {
    const lists = await this.#askOthers({ do: 'running' }, listed, LIST_MS);
    // The host that makes a backup of the cluster may be waiting for another, which reads a volume.
    const isWaiting = ({ doneBytes, totalBytes }: RunningBackup): number => Number(doneBytes === totalBytes);
    return [...this.here(), ...lists.flat()].sort((a, b) => isWaiting(a) - isWaiting(b));
  }

  cancelHere(schedule: string): boolean {
    const found = [...this.#entries].filter((each) => each.schedule === schedule);
    for (const { stop } of found) stop.abort(new PlatformError('conflict', 'It was cancelled'));
    return found.length > 0;
  }

  async cancel(schedule: string): Promise<boolean> {
    const wasHere = this.cancelHere(schedule);
    const answers = await this.#askOthers({ do: 'cancel', schedule }, z.boolean(), CANCEL_MS);
    return wasHere || answers.includes(true);
  }

  async #askOthers<T>(asked: BackupRequest, reply: z.ZodType<T>, withinMs: number): Promise<readonly T[]> {
    const { localPeer } = this.#parts;
    const others = localPeer
      .peers()
      .filter(({ peer, verdict, facts }) => peer !== localPeer.self && verdict === 'alive' && facts !== null);
    const answers = others.map(({ peer }) => askBackupPeer(this.#parts, peer, asked, reply, withinMs));
    const results = await Promise.allSettled(answers);
    return results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []));
  }
}
