import type { ConnectionsResource } from '../../../../../src/api/addons/connection.ts';
import { describeBlocker } from '../../../../../src/api/addons/describe-postgres.ts';
import { findBlockers } from '../../../../../src/api/addons/find-blockers.ts';
import { LogReader, type OutputLine } from '../../../../../src/data/databases/postgres-log/log-reader.ts';
import {
  MATTERS_MS,
  TroubleReport,
  type ReportEffect,
} from '../../../../../src/data/databases/postgres-log/trouble-report.ts';
import type { Trouble } from '../../../../../src/data/databases/postgres-log/trouble.ts';
import type { AddonId, AppId } from '../../../../../src/ids.ts';
import type { Endings } from '../../../../../src/interfaces/endings.ts';
import type { Logs } from '../../../../../src/interfaces/logs.ts';
import { addonOf } from '../postgres-roles.ts';

const PROCESS = 'postgres';
/** The lines of one message are written together. */
const MESSAGE_MS = 100;
/** PostgreSQL reports a wait after `deadlock_timeout`. */
const REPORTED_AFTER_MS = 1_000;
const LOOK_PAUSE_MS = 10_000;

export type Owner = {
  readonly app: AppId;
  /** Begins each line. */
  readonly label: string;
  readonly connections: () => Promise<ConnectionsResource>;
};

type Parts = {
  readonly logs: Pick<Logs, 'append'>;
  readonly endings: Pick<Endings, 'note'>;
  /** Null if this server may not write to the log of that add-on's app. */
  readonly ownerOf: (addon: AddonId) => Owner | null;
};

type Database = { readonly id: AddonId; readonly report: TroubleReport; lookAt: number; isLookDue: boolean };

/** Passes what one server dyno logs to the apps that it concerns. Only a line from the server starts a timer. */
export class ServerLog {
  readonly #parts: Parts;
  readonly #reader = new LogReader((trouble, timeUs) => this.#onTrouble(trouble, timeUs));
  readonly #databases = new Map<AddonId, Database>();
  #flush: NodeJS.Timeout | undefined;
  /** One at a time, because the server reserves few connections. */
  #looks: Promise<void> = Promise.resolve();

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** @returns the text for the server's own log, if any */
  read(line: OutputLine): string | null {
    const text = this.#reader.read(line);
    clearTimeout(this.#flush);
    if (this.#reader.isInMessage) this.#flush = setTimeout(() => this.#reader.flush(), MESSAGE_MS).unref();
    return text;
  }

  #onTrouble(trouble: Trouble, timeUs: number): void {
    const id = addonOf(trouble.database);
    if (id === null || this.#parts.ownerOf(id) === null) return;
    const database = this.#databases.get(id) ?? {
      id,
      report: new TroubleReport(),
      lookAt: 0,
      isLookDue: false,
    };
    this.#databases.set(id, database);
    const effects = database.report.take(trouble, timeUs);
    this.#perform(id, effects, timeUs);
    // So the limit of lines also bounds the timers.
    if (trouble.tag !== 'waits' || effects.length === 0) return;
    setTimeout(
      () => this.#perform(id, database.report.checkWait(trouble)),
      MATTERS_MS - REPORTED_AFTER_MS,
    ).unref();
    if (database.isLookDue) return;
    database.isLookDue = true;
    const look = (): void => void (this.#looks = this.#looks.then(() => this.#look(database)));
    setTimeout(look, Math.max(0, database.lookAt - performance.now())).unref();
  }

  /** PostgreSQL logs only the pid of a lock's holder, which means nothing the next morning. */
  async #look(database: Database): Promise<void> {
    database.isLookDue = false;
    database.lookAt = performance.now() + LOOK_PAUSE_MS;
    // The wait itself is in the log even if the server does not answer.
    const found = await this.#parts
      .ownerOf(database.id)
      ?.connections()
      .catch(() => null);
    const blockers = findBlockers(found?.connections ?? []).map(describeBlocker);
    this.#perform(database.id, database.report.blockedBy(blockers));
  }

  #perform(id: AddonId, effects: readonly ReportEffect[], timeUs: number = Date.now() * 1_000): void {
    const { logs, endings, ownerOf } = this.#parts;
    const owner = effects.length === 0 ? null : ownerOf(id);
    if (owner === null) return;
    const from = { app: owner.app, process: PROCESS };
    for (const effect of effects) {
      if (effect.tag === 'log')
        logs.append({ ...from, source: 'app', text: owner.label + effect.text, timeUs });
      else
        endings.note({
          ...from,
          kind: effect.kind,
          text: effect.text,
          lines: effect.lines.map((line) => owner.label + line),
        });
    }
  }
}
