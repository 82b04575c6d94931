import type { AppId, PeerId } from '../ids.ts';
import type { LogFilter, LogLine } from '../monitoring/logs/line.ts';
import type { LogPosition } from '../monitoring/logs/position.ts';
import type { LogMarks } from '../monitoring/logs/tail-progress.ts';
import type { LogFindings, LogQuery } from '../monitoring/logs/query-types.ts';

/** A log line, or a notice that lines were lost. `boot` identifies the agent run that numbered the line. */
export type LogItem =
  | { readonly line: LogLine; readonly boot: number }
  | { readonly gap: { readonly peer: PeerId; readonly dropped: number } };

/** This peer's log lines, and the merged logs of all peers. */
export interface Logs extends AsyncDisposable {
  /** Adds a local line, splitting text over 10,000 bytes. Never blocks, and uses bounded memory. */
  append(line: {
    readonly app: AppId;
    readonly source: 'app' | 'heroku';
    readonly process: string;
    readonly text: string;
    readonly timeUs?: number;
  }): void;
  /** Counts local lines that were lost before `append`. Readers get them as a gap. */
  lose(app: AppId, count: number): void;
  /** The last `lines` of all peers, oldest first, and the peers that did not answer in time. */
  recent(
    app: AppId,
    lines: number,
    filter: LogFilter,
  ): Promise<{ readonly lines: readonly LogLine[]; readonly missing: readonly PeerId[] }>;
  /**
   * One page of the stored lines of all live peers. A page that ran out of time may be empty and still have a `next`.
   * Rejects if `signal` aborts, and with `bad_request` for an invalid cursor.
   */
  search(app: AppId, query: LogQuery, signal: AbortSignal): Promise<LogFindings>;
  /**
   * The last `lines`, then new ones from all peers as they come, until `signal` aborts.
   * @param marks resumes a tail: `lines` then applies to each peer, and lines missing since the marks come as gaps
   */
  tail(
    app: AppId,
    lines: number,
    filter: LogFilter,
    signal: AbortSignal,
    marks?: LogMarks,
  ): AsyncIterable<readonly LogItem[]>;
  /**
   * Streams all peers' lines from the given positions until `signal` aborts, starting with buffered lines. For a peer
   * without a position, starts at `sinceUs` (wall-clock microseconds).
   */
  follow(
    app: AppId,
    from: ReadonlyMap<PeerId, LogPosition>,
    sinceUs: number,
    signal: AbortSignal,
  ): AsyncIterable<readonly LogItem[]>;
  /** Deletes the lines that are too old, or that the disk has no room for. Never rejects. */
  collect(): Promise<void>;
  /** Deletes the logs of an app that cannot be restored. */
  remove(app: AppId): Promise<void>;
}
