import { dequal } from 'dequal';
import { valuesWhere } from '../../../src/lib/collections/from-values.ts';
import { SERVER_TYPE } from '../../../src/lib/databases/servers.ts';
import type { DynoLife } from '../../../src/dynos/life/types.ts';
import type { DynoId } from '../../../src/ids.ts';
import type { ReplicaDriver } from '../../../src/interfaces/replicas.ts';
import type { PeerState } from '../../../src/peer/state.ts';
import { PROBLEM_LENGTH_MAX, type ServerTrouble } from '../../../src/lib/reports/replica.ts';
import type { Observation } from '../../../src/data/roles/replica-types.ts';
import type { Chores } from '../../lib/chores/chores.ts';
import type { VotersParts } from '../lib/roles/voters.ts';

const LOOK_MS = 5_000;
/** A server that answers nothing for a minute is reported. No switch follows, so a busy host comes to no harm. */
const SILENT_LOOKS = 12;
const SILENT: ServerTrouble = { fault: 'refuses', problem: 'The server does not answer' };

export type LoneServersParts = Pick<VotersParts, 'closing' | 'log'> & {
  readonly chores: Chores;
  readonly state: () => PeerState;
  /** Null unless the dyno is a database server without roles. */
  readonly openObserver: (life: DynoLife) => ReplicaDriver | null;
  readonly reportTrouble: (dyno: DynoId, trouble: ServerTrouble | null) => void;
};

type Observer = { readonly life: DynoLife; driver: ReplicaDriver | null; silences: number };

const loneIn = valuesWhere<DynoLife>(isLone);

/** Observes the database servers that have no roles, such as those of a single host. It gives them no orders. */
export function observeLoneServers(parts: LoneServersParts, everyMs: number = LOOK_MS): void {
  const { state, chores, closing } = parts;
  const observers = new Map<DynoId, Observer>();
  const isOver = ({ life }: Observer): boolean => !isLone(state().dynos.get(life.dyno));
  closing.addEventListener('abort', () =>
    observers.forEach(({ driver }) => void driver?.[Symbol.asyncDispose]()),
  );
  chores.keepEach<Observer>({
    name: 'observe database servers',
    watch: () => [state().dynos],
    due() {
      for (const life of loneIn(state().dynos))
        if (!observers.has(life.dyno)) observers.set(life.dyno, { life, driver: null, silences: 0 });
      return observers.values();
    },
    workOf: ({ life }) => `observe the database server ${life.slot.app} (${life.dyno})`,
    inputsOf: (observer) => [isOver(observer)],
    async run(observer) {
      if (!isOver(observer)) return await observe(parts, observer);
      observers.delete(observer.life.dyno);
      report(parts, observer.life.dyno, null);
      await observer.driver?.[Symbol.asyncDispose]();
    },
    firstMs: everyMs,
    everyMs,
  });
}

async function observe(parts: LoneServersParts, observer: Observer): Promise<void> {
  const { dyno } = observer.life;
  try {
    observer.driver ??= parts.openObserver(observer.life);
    if (observer.driver !== null) report(parts, dyno, troubleOf(await observer.driver.step(null)));
    observer.silences = 0;
  } catch (err) {
    if (observer.silences === 0) parts.log.info({ dyno, err }, 'database server did not answer');
    observer.silences += 1;
    if (observer.driver !== null && observer.silences >= SILENT_LOOKS) report(parts, dyno, SILENT);
  }
}

function report(
  { state, reportTrouble, closing }: LoneServersParts,
  dyno: DynoId,
  trouble: ServerTrouble | null,
): void {
  if (!closing.aborted && !dequal(state().dynos.get(dyno)?.trouble ?? null, trouble))
    reportTrouble(dyno, trouble);
}

function isLone(life: DynoLife | undefined): boolean {
  return life?.slot.type === SERVER_TYPE && life.state.tag === 'up' && life.replica === undefined;
}

function troubleOf({ fault, problem = '' }: Observation): ServerTrouble | null {
  return fault === undefined ? null : { fault, problem: problem.slice(0, PROBLEM_LENGTH_MAX) };
}
