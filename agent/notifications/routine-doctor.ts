import type { PeerId } from '../../src/ids.ts';
import type { LocalPeer } from '../../src/interfaces/local-peer.ts';
import { answersRoutinely } from '../../src/notifications/senders.ts';
import type { Diagnosis } from '../../src/problems/alarms.ts';
import { diagnose } from '../../src/problems/diagnose.ts';
import type { Examination } from '../../src/problems/problem-types.ts';
import type { OwnSight } from '../../src/problems/sight.ts';

const EVERY_MS = 10_000;
/** In a large cluster, this bounds the average rate of requests. */
const PER_HOST_MS = 1_000;

/** Runs the doctor again and again on the peer that sends notifications. */
export class RoutineDoctor {
  diagnosis: Diagnosis | null = null;
  readonly #localPeer: LocalPeer;
  readonly #sight: () => OwnSight;
  /** A live host that misses a round keeps its last result, so that its problems do not start anew. */
  readonly #examined = new Map<PeerId, Examination>();
  #dueAt = 0;

  constructor(localPeer: LocalPeer, sight: () => OwnSight) {
    this.#localPeer = localPeer;
    this.#sight = sight;
  }

  forget(): void {
    this.diagnosis = null;
    this.#examined.clear();
  }

  async refreshIfDue(): Promise<void> {
    if (performance.now() < this.#dueAt) return;
    const localPeer = this.#localPeer;
    this.#dueAt = performance.now() + Math.max(EVERY_MS, PER_HOST_MS * localPeer.peers().length);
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
  }
}
