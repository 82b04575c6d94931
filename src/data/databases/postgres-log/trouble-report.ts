import type { DATABASE_KINDS } from '../../../interfaces/endings.ts';
import { preciseDuration } from '../../../lib/text/duration.ts';
import type { Trouble } from './trouble.ts';
import { assertNever } from '../../../step.ts';

type Kind = (typeof DATABASE_KINDS)[number];
export type ReportEffect =
  | { readonly tag: 'log'; readonly text: string }
  | { readonly tag: 'note'; readonly kind: Kind; readonly text: string; readonly lines: readonly string[] };

/** Waits or slow statements are an incident once they add up to this within a minute. */
export const MATTERS_MS = 5_000;
const MINUTE_US = 60_000_000;
const LINES_PER_MINUTE = 30;
const KEPT_LINES = 12;
const SESSIONS_MAX = 1_000;

const TITLES: Readonly<Record<Kind, string>> = {
  'lock-wait': 'Lock wait',
  deadlock: 'Deadlock',
  'slow-statement': 'Slow statement',
  'refused-connection': 'Too many connections',
};

type Tally = { sinceUs: number; count: number; ms: number; lines: readonly string[] };
type Wait = { readonly start: Trouble | null; isNoted: boolean; readonly ms: number; readonly atUs: number };

/** Decides what one database's troubles add to its app's log, and which are incidents. Each kind has its own limit. */
export class TroubleReport {
  readonly #tallies = new Map<Kind, Tally>();
  /** The last wait of each process. `start` is null once it is over. */
  readonly #waits = new Map<number, Wait>();
  #blockers: readonly string[] = [];

  take(trouble: Trouble, nowUs: number): readonly ReportEffect[] {
    const { pid } = trouble;
    const wait = this.#waits.get(pid);
    // PostgreSQL repeats this message whenever a signal wakes the process.
    if (trouble.tag === 'waits' && wait?.start != null) return [];
    this.#waits.delete(pid);
    if (this.#waits.size >= SESSIONS_MAX) this.#waits.delete(this.#waits.keys().next().value ?? 0);
    const log = (kind: Kind, text: string): readonly ReportEffect[] =>
      this.#log(kind, `process ${pid} ${text}`, nowUs);
    switch (trouble.tag) {
      case 'waits': {
        this.#waits.set(pid, { start: trouble, isNoted: false, ms: 0, atUs: nowUs });
        const held = trouble.holders.length === 0 ? '' : `, held by process ${trouble.holders.join(', ')}`;
        return log('lock-wait', `waits for a lock (${trouble.lock})${held}`);
      }
      case 'waited': {
        const { ms, lock } = trouble;
        this.#waits.set(pid, { start: null, isNoted: true, ms, atUs: nowUs });
        const text = `waited ${preciseDuration(ms)} for a lock`;
        return [
          ...log('lock-wait', `${text} (${lock})`),
          ...this.#note('lock-wait', text, wait?.isNoted ? 0 : ms),
        ];
      }
      case 'slow': {
        // The time of a wait belongs to that incident.
        const waitedMs = wait !== undefined && nowUs - wait.atUs < trouble.ms * 1_000 ? wait.ms : 0;
        const part = waitedMs === 0 ? '' : `, of which ${waitedMs} ms for a lock`;
        return [
          ...log('slow-statement', `took ${trouble.ms} ms${part}${quoted(trouble.statement)}`),
          ...this.#note(
            'slow-statement',
            `took ${preciseDuration(trouble.ms)} for a statement`,
            trouble.ms - waitedMs,
          ),
        ];
      }
      case 'deadlock': {
        const others = trouble.others.length === 0 ? 'another' : `process ${trouble.others.join(', ')}`;
        return [
          ...log(
            'deadlock',
            `and ${others} waited for each other. PostgreSQL cancelled the first${quoted(trouble.statement)}`,
          ),
          ...this.#note('deadlock', 'cancelled a statement to end a deadlock'),
        ];
      }
      case 'timeout': {
        const kind = trouble.of === 'lock' || wait?.start != null ? 'lock-wait' : 'slow-statement';
        const text = `cancelled a ${kind === 'lock-wait' ? 'wait for a lock' : 'statement'} at its ${trouble.of}_timeout`;
        return [...log(kind, text), ...this.#note(kind, text)];
      }
      case 'refused': {
        const why =
          trouble.by === 'plan'
            ? 'all connections of the plan are in use'
            : 'the server has none left for this database';
        return [
          ...this.#log('refused-connection', `refused a client, because ${why}`, nowUs),
          ...this.#note('refused-connection', 'refused a client: too many connections'),
        ];
      }
      case 'failed':
        return wait?.start == null ? [] : log('lock-wait', 'did not get its lock');
      default:
        return assertNever(trouble);
    }
  }

  /** Call it once a wait would have lasted `MATTERS_MS`, because it may never end. */
  checkWait(start: Trouble): readonly ReportEffect[] {
    const wait = this.#waits.get(start.pid);
    if (wait?.start !== start) return [];
    wait.isNoted = true;
    return this.#note('lock-wait', `waited more than ${preciseDuration(MATTERS_MS)} for a lock`);
  }

  /** Adds what the server has said about the sessions that block others. The caller limits the rate. */
  blockedBy(descriptions: readonly string[]): readonly ReportEffect[] {
    this.#blockers = descriptions.map((text) => `${TITLES['lock-wait']}: ${text}`);
    return this.#blockers.map((text) => ({ tag: 'log', text }));
  }

  #log(kind: Kind, what: string, nowUs: number): readonly ReportEffect[] {
    let tally = this.#tallies.get(kind);
    if (tally === undefined || Math.abs(nowUs - tally.sinceUs) >= MINUTE_US) {
      tally = { sinceUs: nowUs, count: 0, ms: 0, lines: [] };
      this.#tallies.set(kind, tally);
    }
    const text = `${TITLES[kind]}: ${what}`;
    tally.count += 1;
    tally.lines = [...tally.lines.filter((line) => line !== text), text].slice(-KEPT_LINES);
    if (tally.count > LINES_PER_MINUTE + 1) return [];
    const notice = `${TITLES[kind]}: more than ${LINES_PER_MINUTE} such lines in a minute. The rest of them are left out`;
    return [{ tag: 'log', text: tally.count > LINES_PER_MINUTE ? notice : text }];
  }

  #note(kind: Kind, text: string, ms: number = MATTERS_MS): readonly ReportEffect[] {
    const tally = this.#tallies.get(kind);
    if (tally === undefined) return [];
    tally.ms += ms;
    if (tally.ms < MATTERS_MS) return [];
    tally.ms = 0;
    return [
      { tag: 'note', kind, text, lines: [...tally.lines, ...(kind === 'lock-wait' ? this.#blockers : [])] },
    ];
  }
}

function quoted(statement: string): string {
  return statement === '' ? '. Its text is left out' : `: ${statement}`;
}
