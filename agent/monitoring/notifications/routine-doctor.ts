import type { PeerId } from '../../../src/ids.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { Diagnosis } from '../../../src/monitoring/problems/alarms.ts';
import { diagnose } from '../../../src/monitoring/problems/diagnose.ts';
import type { Examination, Problem } from '../../../src/monitoring/problems/problem-types.ts';
import { liveFacts, type OwnSight } from '../../../src/monitoring/problems/sight.ts';
import type { View } from '../../../src/ledger/view.ts';
import { REPAIR_MS } from '../../../src/monitoring/problems/alarm-rules.ts';
import { KINDS } from '../../../src/monitoring/problems/problem.ts';

/** The waits end just before a look of the notifier. */
const EVERY_MS = 9_000;
/** Most of what only an examination finds must last for minutes to raise an alarm. */
const CALM_MS = 29_000;
/** Without a channel, hosts are asked this often whether a problem that only they can see has ended. */
const RECHECK_MS = 100_000;
/** A new problem is checked at each chance for this long. Otherwise one missed round would make it an incident. */
const NEW_MS = REPAIR_MS + CALM_MS;
/** In a large cluster, this bounds the average rate of requests. */
const PER_HOST_MS = 1_000;

type Round = { readonly at: number; readonly view: View; readonly news: string };

/** Runs the doctor on the peer that sends notifications: again and again if there is a channel, or else after changes. */
export class RoutineDoctor {
  diagnosis: Diagnosis | null = null;
  readonly #localPeer: LocalPeer;
  readonly #sight: () => OwnSight;
  /** A live host that misses a round keeps its last result, so that its problems do not start anew. */
  readonly #examined = new Map<PeerId, Examination>();
  #last: Round | null = null;
  #changedAt = -Infinity;
  readonly #tips: () => number;

  constructor(localPeer: LocalPeer, sight: () => OwnSight, tips: () => number) {
    this.#tips = tips;
    this.#localPeer = localPeer;
    this.#sight = sight;
  }

  forget(): void {
    this.diagnosis = null;
    this.#examined.clear();
  }

  isDue(isCalm: boolean): boolean {
    if (this.#last === null) return true;
    if (this.#localPeer.view().channels.size === 0 && !this.#hasReason(this.#last)) return false;
    const mayRest = isCalm && this.#last.view === this.#localPeer.view();
    const waitMs = Math.max(mayRest ? CALM_MS : EVERY_MS, PER_HOST_MS * this.#localPeer.peers().length);
    return performance.now() - this.#last.at >= waitMs;
  }

  /** @returns whether other problems were found than last time */
  async refresh(): Promise<boolean> {
    const localPeer = this.#localPeer;
    const round = { at: performance.now(), view: localPeer.view(), news: this.#news() };
    const found = (): string | undefined => this.diagnosis?.problems.map(({ id }) => id).join();
    const before = found();
    for (const each of await localPeer.examine({ isRoutine: true })) this.#examined.set(each.peer, each);
    this.rediagnose();
    this.#last = round;
    const hasChanged = found() !== before;
    if (hasChanged) this.#changedAt = round.at;
    return hasChanged;
  }

  /** Uses the latest examinations, and asks no host. */
  rediagnose(): void {
    const statuses = this.#localPeer.peers();
    const silent = new Set<PeerId>();
    for (const { peer, verdict, facts } of statuses) {
      if (verdict !== 'alive' || facts === null) this.#examined.delete(peer);
      if (!this.#examined.has(peer)) silent.add(peer);
    }
    const examinations = statuses.flatMap(({ peer }) => this.#examined.get(peer) ?? []);
    this.diagnosis = { problems: diagnose(this.#sight(), examinations), silent };
  }

  #hasReason({ at, view, news }: Round): boolean {
    const sinceMs = performance.now() - at;
    if (sinceMs < CALM_MS) return false;
    if (this.diagnosis === null || view !== this.#localPeer.view() || news !== this.#news()) return true;
    const isAlarming = ({ id, severity }: Problem): boolean =>
      severity !== 'info' && KINDS.get(id)?.alarm !== undefined;
    return (
      (sinceMs >= RECHECK_MS || at - this.#changedAt < NEW_MS) &&
      (this.#examined.values().some(({ problems }) => problems.some(isAlarming)) ||
        this.diagnosis.problems.some(({ id }) => id === 'clock_wrong') ||
        liveFacts(this.#localPeer.peers()).some(({ peer }) => !this.#examined.has(peer)))
    );
  }

  #news(): string {
    const hosts = liveFacts(this.#localPeer.peers()).map(({ run, portTally }) => [run, portTally?.closed]);
    return `${this.#tips()} ${hosts.join()}`;
  }
}
