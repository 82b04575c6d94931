import type { PeerId } from '../../../src/ids.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import { answersRoutinely } from '../../../src/monitoring/notifications/senders.ts';
import type { Diagnosis } from '../../../src/monitoring/problems/alarms.ts';
import { diagnose } from '../../../src/monitoring/problems/diagnose.ts';
import type { Examination } from '../../../src/monitoring/problems/problem-types.ts';
import type { OwnSight } from '../../../src/monitoring/problems/sight.ts';
import type { View } from '../../../src/ledger/view.ts';

/** The waits end just before a look of the notifier. */
const EVERY_MS = 9_000;
/** Most of what only an examination finds must last for minutes to raise an alarm. */
const CALM_MS = 29_000;
/** In a large cluster, this bounds the average rate of requests. */
const PER_HOST_MS = 1_000;

/** Runs the doctor again and again on the peer that sends notifications. */
export class RoutineDoctor {
  diagnosis: Diagnosis | null = null;
  readonly #localPeer: LocalPeer;
  readonly #sight: () => OwnSight;
  /** A live host that misses a round keeps its last result, so that its problems do not start anew. */
  readonly #examined = new Map<PeerId, Examination>();
  #last: { readonly at: number; readonly view: View } | null = null;

  constructor(localPeer: LocalPeer, sight: () => OwnSight) {
    this.#localPeer = localPeer;
    this.#sight = sight;
  }

  forget(): void {
    this.diagnosis = null;
    this.#examined.clear();
  }

  isDue(isCalm: boolean): boolean {
    if (this.#last === null) return true;
    const mayRest = isCalm && this.#last.view === this.#localPeer.view();
    const waitMs = Math.max(mayRest ? CALM_MS : EVERY_MS, PER_HOST_MS * this.#localPeer.peers().length);
    return performance.now() - this.#last.at >= waitMs;
  }

  /** @returns whether other problems were found than last time */
  async refresh(): Promise<boolean> {
    const localPeer = this.#localPeer;
    const round = { at: performance.now(), view: localPeer.view() };
    const found = (): string | undefined => this.diagnosis?.problems.map(({ id }) => id).join();
    const before = found();
    for (const each of await localPeer.examine({ isRoutine: true })) this.#examined.set(each.peer, each);
    const statuses = localPeer.peers();
    const silent = new Set<PeerId>();
    for (const { peer, verdict, facts } of statuses) {
      const isAbsent = verdict !== 'alive' || facts === null;
      if (isAbsent || !answersRoutinely(facts)) this.#examined.delete(peer);
      if (isAbsent || (answersRoutinely(facts) && !this.#examined.has(peer))) silent.add(peer);
    }
    const examinations = statuses.flatMap(({ peer }) => this.#examined.get(peer) ?? []);
    this.diagnosis = { problems: diagnose(this.#sight(), examinations), silent };
    this.#last = round;
    return found() !== before;
  }
}
