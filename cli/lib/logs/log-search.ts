import type { Query } from '../../../src/api/client.ts';
import {
  logPages,
  type LogSearchParams,
  type LogSearchResource,
} from '../../../src/api/monitoring/log-search.ts';
import type { Client } from '../api/client.ts';
import { streamLog } from '../dynos/run/log-stream.ts';
import { ApiError } from '../line/cli-error.ts';
import type { Context } from '../line/context.ts';
import { printLog } from '../print/print-log.ts';
import { liveGrep } from './live-grep.ts';
import { PageStack } from './page-stack.ts';

/** The most lines that a log session starts with. */
export const SESSION_LINES_MAX = 1_500;

type Wanted = Omit<LogSearchParams, 'from'>;

/** Prints the lines of a search on stdout, and what it saw and lacks on stderr. */
export class LogSearch {
  readonly #context: Context;
  readonly #wanted: Wanted;
  readonly #warnings = new Set<string>();
  #first: LogSearchResource | null = null;
  /** The latest printed lines, which a tail will send again. */
  #printed: readonly string[] = [];
  /** Lines before this time were not asked for. */
  #floor = '';
  /** Lines from this time on may have come too late for the search. */
  #searchedAt = '';

  constructor(context: Context, wanted: Wanted) {
    this.#context = context;
    this.#wanted = wanted;
  }

  /** Prints the last `count` hits, which may be Infinity. */
  async print(count: number): Promise<void> {
    const { api, site, screen } = this.#context;
    try {
      await this.#printFrom(api, this.#wanted, count);
    } catch (error) {
      const isSiteAway = site !== null && error instanceof ApiError && error.status === 503;
      if (!isSiteAway || this.#first !== null) throw error;
      this.#warnings.add(`${error.message}. This search saw only what the site had sent to the office`);
      await this.#printFrom(site.office, { ...this.#wanted, site: screen.siteName }, count).catch(() =>
        Promise.reject(error),
      );
      // A script must not conclude that the site has no such lines.
      if (this.#printed.length === 0) throw error;
    }
  }

  /** Continues with new lines, leaving no gap after the search and repeating none of it. */
  async follow(onLost: (reason: string) => void): Promise<void> {
    const { api } = this.#context;
    const { source, dyno, grep = '', context = 0 } = this.#wanted;
    const select = liveGrep(grep, context);
    const query = { lines: this.#first === null ? 0 : SESSION_LINES_MAX, tail: true, source, dyno };
    let known: ReadonlySet<string> | null = null;
    for await (const lines of streamLog(api, await this.#context.appPath(), query, onLost)) {
      const printed: ReadonlySet<string> = (known ??= await this.#catchUp(timeOf(lines[0])));
      const fresh = lines.filter((line) => line >= this.#floor);
      // The floor is only for the backlog. Later lines may come from a host whose clock is behind.
      if (fresh.length > 0) this.#floor = '';
      await printLog(
        this.#context,
        fresh.flatMap(select).filter((line) => !printed.has(line)),
      );
    }
  }

  async #printFrom(api: Client, wanted: Wanted, count: number): Promise<void> {
    const { screen } = this.#context;
    const from = count === Infinity ? 'oldest' : 'newest';
    using stack = new PageStack();
    let [isCut, oldest] = [false, ''];
    for await (const page of this.#pages(api, { ...wanted, from }, count)) {
      if (this.#first === null || from === 'oldest') this.#searchedAt = page.searched_at;
      this.#first ??= page;
      isCut = page.next !== null;
      oldest = page.lines[0]?.time ?? oldest;
      if (from === 'oldest') await this.#write(linesOf(page));
      else stack.push(linesOf(page));
    }
    for (const lines of stack.reversed()) await this.#write(lines);
    if (this.#first === null) return;
    this.#floor = isCut ? oldest : (this.#first.since ?? '');
    if (this.#printed.length === 0) screen.note('No lines match');
    for (const note of this.#first.notes) screen.note(note);
    if (isCut)
      screen.warn(`Stopped after the last ${count}. For earlier lines, raise -n, or use --since without -n`);
    this.#warn();
  }

  /** Prints what a busy app logged between the search and the tail's first line. Returns the latest printed lines. */
  async #catchUp(until: string): Promise<ReadonlySet<string>> {
    const [since, printed] = [this.#searchedAt, new Set(this.#printed)];
    if (this.#first === null || until < since) return printed;
    for await (const page of this.#pages(
      this.#context.api,
      { ...this.#wanted, since, until, from: 'oldest' },
      Infinity,
    ))
      await this.#write(linesOf(page).filter((line) => !printed.has(line)));
    this.#warn();
    return new Set(this.#printed);
  }

  async *#pages(api: Client, params: LogSearchParams, count: number): AsyncGenerator<LogSearchResource> {
    const app = encodeURIComponent(await this.#context.app());
    const get = (query: Query): Promise<LogSearchResource> => api.get(`/kith/apps/${app}/logs${query}`);
    for await (const page of logPages(get, params, count)) {
      for (const warning of page.warnings) this.#warnings.add(warning);
      yield page;
    }
  }

  async #write(lines: readonly string[]): Promise<void> {
    this.#printed = [...this.#printed, ...lines].slice(-2 * SESSION_LINES_MAX);
    await printLog(this.#context, lines);
  }

  #warn(): void {
    for (const warning of this.#warnings) this.#context.screen.warn(warning);
    this.#warnings.clear();
  }
}

/** The same text as in a log session, which drops the carriage returns at a line's end. */
function linesOf({ lines }: LogSearchResource): readonly string[] {
  return lines.map(
    ({ time, source, dyno, text }) => `${time} ${source}[${dyno}]: ${text.replace(/(?<!\r)\r+$/, '')}`,
  );
}

function timeOf(line = ''): string {
  return line.slice(0, line.indexOf(' '));
}
