import type { SlotVolume } from '../../../src/dynos/placement/types.ts';
import type { OneOffFact } from '../../../src/facts.ts';
import type { AppId, DynoId, VolumeId } from '../../../src/ids.ts';
import type { When } from '../../../src/interfaces/when.ts';
import { endsByItself } from '../../../src/ledger/jobs/ends-by-itself.ts';
import type { Borrower } from '../../../src/ledger/volumes/lent-volumes.ts';
import { GIVE_WAY, STOP, type EndPlan } from './end-dyno.ts';

/** How long a copy waits for the jobs that were running, and again for those that began meanwhile. */
const JOBS_WAIT_MS = 3_600_000;
const FREE_WAIT_MS = 5 * 60_000;

/**
 * Which one-off dynos count as users of a volume. Each kind includes the next.
 * - `mounted`: all that the runtime has yet to remove.
 * - `staying`: those that have neither exited nor been told to stop.
 * - `command`: those that are not jobs or release commands.
 */
export type UserKind = 'mounted' | 'staying' | 'command';

export type VolumeUsersParts = {
  /** According to the current ledger. */
  readonly volumesOf: (dyno: Borrower) => readonly SlotVolume[];
  readonly isRunning: (dyno: DynoId) => boolean;
  /** Whether the dyno has exited, or was told to stop. */
  readonly isEnding: (dyno: DynoId) => boolean;
  /** Ends a dyno because its host shuts down. */
  readonly dismiss: (dyno: DynoId, plan: EndPlan) => void;
  /** Called when a dyno has released its volumes. */
  readonly onUnmounted: () => void;
  readonly when: When;
  readonly closing: AbortSignal;
};

type User = { readonly fact: OneOffFact; readonly volumes: readonly VolumeId[] };

/** Knows the volumes of this peer's one-off dynos, and makes those dynos and the copies of volumes take turns. */
export class VolumeUsers {
  readonly #parts: VolumeUsersParts;
  /** An entry stays until the runtime has removed the dyno. */
  readonly #users = new Map<DynoId, User>();
  /** The volumes of each copy that keeps new jobs waiting. */
  readonly #barred = new Set<{ readonly volumes: readonly VolumeId[] }>();
  #isLeaving = false;

  constructor(parts: VolumeUsersParts) {
    this.#parts = parts;
  }

  add(fact: OneOffFact, mounts: readonly { readonly volume: VolumeId }[]): void {
    this.#users.set(fact.dyno, { fact, volumes: mounts.map(({ volume }) => volume) });
  }

  remove(dyno: DynoId): void {
    if (this.#users.delete(dyno)) this.#parts.onUnmounted();
  }

  /** Adds the dyno's volumes, so that a backup on any host can wait for it. */
  withVolumes(fact: OneOffFact): OneOffFact {
    const volumes = this.#users.get(fact.dyno)?.volumes ?? [];
    return volumes.length === 0 ? fact : { ...fact, volumes };
  }

  /** A dyno of that kind with the volume, or null. */
  find(volume: VolumeId, kind: UserKind): OneOffFact | null {
    const counts = (fact: OneOffFact): boolean =>
      kind === 'mounted' || (!this.#parts.isEnding(fact.dyno) && (kind === 'staying' || !endsByItself(fact)));
    return (
      this.#users.values().find(({ fact, volumes }) => volumes.includes(volume) && counts(fact))?.fact ?? null
    );
  }

  hasAnyOf(app: AppId): boolean {
    return this.#users.values().some(({ fact }) => fact.app === app);
  }

  /** What a new dyno would mount. For a job, a copy that is still waiting counts as begun. */
  volumesOf(dyno: Borrower, isJob: boolean): readonly SlotVolume[] {
    const barred = isJob ? [...this.#barred].flatMap(({ volumes }) => volumes) : [];
    return this.#parts
      .volumesOf(dyno)
      .map((each) =>
        each.stopped === null && barred.includes(each.volume)
          ? { ...each, stopped: 'is being copied' }
          : each,
      );
  }

  /** Waits a few minutes for the end of a copy of the dyno's volumes. */
  async untilFree(dyno: Borrower): Promise<void> {
    const { volumesOf, when, closing } = this.#parts;
    const isFree = (): boolean => volumesOf(dyno).every(({ stopped }) => stopped === null);
    await when(isFree, { withinMs: FREE_WAIT_MS, signal: closing });
  }

  /**
   * Waits for the jobs and release commands that use these volumes, and keeps new jobs waiting until the result is
   * disposed. Frequent jobs could otherwise prevent a copy for ever. They go on during the first wait, which a long job
   * would otherwise make them miss.
   * @param stopping ends the wait. Only after `giveWay` does it end the jobs, which outlast an agent's restart
   */
  async outwait(
    volumes: readonly VolumeId[],
    stopping: AbortSignal,
    say: (doing: string) => void,
  ): Promise<Disposable> {
    const { isRunning, dismiss, when, closing } = this.#parts;
    const users = (): readonly OneOffFact[] => this.#running((volume) => volumes.includes(volume));
    const wait = async (): Promise<boolean> => {
      const awaited = users();
      // The copy is refused anyway beside a user's command.
      if (awaited.length === 0 || !awaited.every(endsByItself)) return false;
      say(`waiting for ${awaited.map(({ name }) => name).join(' and ')} to end`);
      const haveEnded = (): boolean => stopping.aborted || awaited.every(({ dyno }) => !isRunning(dyno));
      return await when(haveEnded, { withinMs: JOBS_WAIT_MS, signal: closing });
    };
    const haveEnded = await wait();
    const bar = { volumes };
    this.#barred.add(bar);
    if (haveEnded) await wait();
    if (this.#isLeaving) for (const { dyno, isJob } of users()) if (isJob) dismiss(dyno, STOP);
    return { [Symbol.dispose]: () => void this.#barred.delete(bar) };
  }

  /** Ends users' commands on volumes, which a host that shuts down must hand over first. They would end with it anyway. */
  giveWay(): void {
    this.#isLeaving = true;
    for (const fact of this.#running(() => true))
      if (!endsByItself(fact)) this.#parts.dismiss(fact.dyno, GIVE_WAY);
  }

  /** The running dynos that mount a matching volume. */
  #running(matches: (volume: VolumeId) => boolean): readonly OneOffFact[] {
    return [...this.#users.values()]
      .filter(({ fact, volumes }) => this.#parts.isRunning(fact.dyno) && volumes.some(matches))
      .map(({ fact }) => fact);
  }
}
