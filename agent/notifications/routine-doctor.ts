import { doctorResource } from '../../src/api/doctor/doctor.ts';
import { scriptProblems } from '../../src/api/servers/doctor-servers.ts';
import type { WatchedServer } from '../../src/api/servers/watched-servers.ts';
import type { Examination } from '../../src/examination.ts';
import type { PeerId } from '../../src/ids.ts';
import type { LocalPeer } from '../../src/interfaces/local-peer.ts';
import type { Diagnosis } from '../../src/notifications/alarms.ts';
import { answersRoutinely } from '../../src/notifications/senders.ts';
import { damageProblems } from '../../src/api/survival/doctor-damage.ts';

const EVERY_MS = 10_000;
/** In a large cluster, this bounds the average rate of requests. */
const PER_HOST_MS = 1_000;

/** Runs the doctor again and again on the peer that sends notifications. */
export class RoutineDoctor {
  diagnosis: Diagnosis | null = null;
  readonly #localPeer: LocalPeer;
  /** A live host that misses a round keeps its last result, so that its problems do not start anew. */
  readonly #examined = new Map<PeerId, Examination>();
  #dueAt = 0;

  constructor(localPeer: LocalPeer) {
    this.#localPeer = localPeer;
  }

  forget(): void {
    this.diagnosis = null;
    this.#examined.clear();
  }

  async refreshIfDue(servers: () => readonly WatchedServer[]): Promise<void> {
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
    const { problems } = doctorResource(
      localPeer.view(),
      statuses,
      localPeer.unplaced(),
      examinations,
      localPeer.self,
      Date.now(),
      [...damageProblems(localPeer.view(), statuses, Date.now()), ...servers().flatMap(scriptProblems)],
    );
    this.diagnosis = { problems, silent };
  }
}
