import { dequal } from 'dequal';
import { valuesWhere } from '../../src/collections/from-values.ts';
import { SERVER_TYPE } from '../../src/databases/servers.ts';
import type { DynoLife } from '../../src/dynos/types.ts';
import type { DynoId } from '../../src/ids.ts';
import type { ReplicaDriver } from '../../src/interfaces/replicas.ts';
import type { PeerState } from '../../src/peer/state.ts';
import { PROBLEM_LENGTH_MAX, type ServerTrouble } from '../../src/reports/replica.ts';
import type { Observation } from '../../src/roles/replica-types.ts';
import type { VotersParts } from '../lib/roles/voters.ts';

const LOOK_MS = 5_000;
/** A server that answers nothing for a minute is reported. No switch follows, so a busy host comes to no harm. */
const SILENT_LOOKS = 12;
const SILENT: ServerTrouble = { fault: 'refuses', problem: 'The server does not answer' };

export type LoneServersParts = Pick<VotersParts, 'localPeer' | 'closing' | 'tasks' | 'log'> & {
  readonly state: () => PeerState;
  /** Null unless the dyno is a database server without roles. */
  readonly openObserver: (life: DynoLife) => ReplicaDriver | null;
  readonly reportTrouble: (dyno: DynoId, trouble: ServerTrouble | null) => void;
};

const loneIn = valuesWhere<DynoLife>(isLone);

/** Observes the database servers that have no roles, such as those of a single host. It gives them no orders. */
export class LoneServers {
  readonly #parts: LoneServersParts;
  readonly #watched = new Set<DynoId>();

  constructor(parts: LoneServersParts) {
    this.#parts = parts;
  }

  /** Called after each change of state. */
  follow(): void {
    const { state, tasks, closing } = this.#parts;
    for (const life of loneIn(state().dynos)) {
      if (this.#watched.has(life.dyno) || closing.aborted) continue;
      this.#watched.add(life.dyno);
      tasks.run('observe a database server', () =>
        this.#watch(life).finally(() => this.#watched.delete(life.dyno)),
      );
    }
  }

  async #watch(life: DynoLife): Promise<void> {
    const { state, localPeer, openObserver, closing, log } = this.#parts;
    const { dyno } = life;
    const isOver = (): boolean => closing.aborted || !isLone(state().dynos.get(dyno));
    await using drivers = new AsyncDisposableStack();
    let driver: ReplicaDriver | null = null;
    let silences = 0;
    for (;;) {
      await localPeer.when(isOver, { withinMs: LOOK_MS, signal: closing }).catch(() => false);
      if (isOver()) return this.#report(dyno, null);
      try {
        driver ??= drivers.use(openObserver(life));
        if (driver !== null) this.#report(dyno, troubleOf(await driver.step(null)));
        silences = 0;
      } catch (err) {
        if (silences === 0) log.info({ dyno, err }, 'database server did not answer');
        silences += 1;
        if (driver !== null && silences >= SILENT_LOOKS) this.#report(dyno, SILENT);
      }
    }
  }

  #report(dyno: DynoId, trouble: ServerTrouble | null): void {
    const { state, reportTrouble, closing } = this.#parts;
    if (!closing.aborted && !dequal(state().dynos.get(dyno)?.trouble ?? null, trouble))
      reportTrouble(dyno, trouble);
  }
}

function isLone(life: DynoLife | undefined): boolean {
  return life?.slot.type === SERVER_TYPE && life.state.tag === 'up' && life.replica === undefined;
}

function troubleOf({ fault, problem = '' }: Observation): ServerTrouble | null {
  return fault === undefined ? null : { fault, problem: problem.slice(0, PROBLEM_LENGTH_MAX) };
}
