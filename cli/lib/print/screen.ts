import { paintFor, toTerminal, type Paint } from './paint.ts';
import { cut, renderTable } from './table.ts';
import type { World } from '../line/world.ts';
import type { WarningTopic } from '../../../src/api/install-messages.ts';
import { nameApp } from '../../../src/lib/text/name-app.ts';
import { nameHost, nameSite } from '../../../src/lib/text/name-site.ts';

const SPINNER = ['⠋', '⠙', '⠹', '⠸', '⠼', '⠴', '⠦', '⠧', '⠇', '⠏'];
const SPINNER_MS = 90;
const WIDTH_DEFAULT = 80;
const LOG_EVERY_MS = 10_000;

/** Sets the status beside the spinner. Without a terminal, only a status that `isLogged` is printed, now and then. */
export type UpdateProgress = (status: string, options?: { readonly isLogged: boolean }) => void;

/** Control characters that `JSON.stringify` leaves unescaped but terminals interpret. */
const UNESCAPED = /[\x7f-\x9f\u2028-\u202e\u2066-\u2069]/g;
const escaped = (char: string): string => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`;

/**
 * A command's output: results go to stdout, progress and warnings to stderr. Untrusted text passes through
 * src/lib/text/visible-text.ts so that it cannot control the terminal.
 */
export class Screen {
  readonly paint: Paint;
  readonly paintErr: Paint;
  readonly isJson: boolean;
  /** A person reads the results. Otherwise a script may, which relies on their rows and columns. */
  readonly isForPerson: boolean;
  /** The app that the command acts on, once that is known. It completes the commands in hints. */
  appName: string | undefined;
  /** Likewise for the site that the command was sent to. */
  siteName: string | undefined;
  /** Likewise for the peer, as a word of a command. Set only if a command without it could reach another cluster. */
  hostWord: string | undefined;
  /** An update has named its restore point, so warnings must not offer another way back. */
  hasWayBack = false;
  /** Makes the line that names the cluster, or null if there is no doubt. */
  cluster: (() => string | null) | undefined;
  readonly #world: World;

  constructor(world: World, isJson: boolean) {
    this.#world = world;
    this.isJson = isJson;
    this.isForPerson = !isJson && world.stdout.isTTY === true;
    this.paint = paintFor(world.stdout, world.env);
    this.paintErr = paintFor(world.stderr, world.env);
  }

  /** Prints exactly one line. Control characters in `text`, except our colours, are made visible. */
  line(text = ''): void {
    this.#world.stdout.write(`${toTerminal(nameSite(text, this.siteName))}\n`);
  }

  /** Prints a line that suggests a command. Unlike `line`, it is not for data. */
  hint(text: string): void {
    this.line(this.completed(text));
  }

  /** Puts the app, the site and the peer into the commands that `text` suggests. */
  completed(text: string): string {
    return nameHost(nameSite(nameApp(text, this.appName), this.siteName), this.hostWord);
  }

  /** Prints text unescaped, for other programs to read. */
  raw(text: string): void {
    this.#world.stdout.write(`${text}\n`);
  }

  /**
   * Prints build or app output that is already safe for a terminal. With `--json`, uses stderr to keep stdout for the
   * result.
   */
  output(text: string): void {
    (this.isJson ? this.#world.stderr : this.#world.stdout).write(text);
  }

  lines(texts: readonly string[]): void {
    for (const text of texts) this.line(text);
  }

  json(value: unknown): void {
    // Every JSON parser understands these escapes, so the value is unchanged.
    this.raw(JSON.stringify(value, null, 2).replace(UNESCAPED, escaped));
  }

  /** `=== title`. */
  heading(title: string): void {
    this.line(this.paint.bold(`=== ${title}`));
  }

  /** `Key:  value` lines under a heading; undefined values are left out. */
  facts(facts: Readonly<Record<string, string | undefined>>): void {
    const shown = Object.entries(facts).filter(([, value]) => value !== undefined);
    const width = Math.max(0, ...shown.map(([key]) => key.length)) + 1;
    for (const [key, value] of shown) this.line(`${`${key}:`.padEnd(width)} ${value ?? ''}`.trimEnd());
  }

  table(headers: readonly string[], rows: readonly (readonly string[])[]): void {
    const { isTTY, columns } = this.#world.stdout;
    const width = isTTY === true ? columns || WIDTH_DEFAULT : Infinity;
    this.lines(renderTable(headers, rows, { width, header: this.paint.bold }));
  }

  /** Prints an informational message to stderr. */
  note(text: string): void {
    this.#world.stderr.write(`${toTerminal(this.completed(text))}\n`);
  }

  /** Names the cluster once, before the first change. */
  sayCluster(): void {
    const line = this.takeCluster();
    if (line !== null) this.note(line);
  }

  takeCluster(): string | null {
    const { cluster } = this;
    this.cluster = undefined;
    return cluster?.() ?? null;
  }

  /** Prints an app's own lines to stderr, indented. */
  quote(lines: readonly string[]): void {
    for (const line of lines) this.#world.stderr.write(`    ${toTerminal(line)}\n`);
  }

  warn(text: string, topic?: WarningTopic): void {
    this.#world.remoteUser?.warn(this.completed(text), topic);
    const arrow = this.paintErr.yellow(' ›');
    for (const line of text.split('\n')) this.note(`${arrow}   ${this.paintErr.yellow('Warning:')} ${line}`);
  }

  /** `⬢ name`, as Heroku marks apps. For stderr. */
  app(name: string): string {
    return this.paintErr.magenta(`⬢ ${name}`);
  }

  /**
   * Shows `label...` on stderr while `work` runs, with a spinner on a terminal, and then the outcome.
   * @param done returns the text after the dots (default: `done`)
   */
  async progress<T>(
    label: string,
    work: (update: UpdateProgress) => Promise<T>,
    done: (result: T) => string = () => 'done',
  ): Promise<T> {
    // Later, it would break into the label's line.
    this.sayCluster();
    if (this.isJson) return work(() => {});
    const line = new ProgressLine(this.#world, label);
    try {
      const result = await work((status, options) => line.update(status, options?.isLogged === true));
      line.end(nameHost(nameSite(done(result), this.siteName), this.hostWord));
      return result;
    } catch (error) {
      line.end(this.paintErr.red('!'));
      throw error;
    }
  }

  /** Like `progress`, for the step that ends a command. With `--json`, prints the result of `work`. */
  async finalStep<T>(
    label: string,
    work: (update: UpdateProgress) => Promise<T>,
    done?: (result: T) => string,
  ): Promise<void> {
    const result = await this.progress(label, work, done);
    if (this.isJson) this.json(result);
  }
}

class ProgressLine {
  readonly #stderr: World['stderr'];
  readonly #label: string;
  readonly #timer: NodeJS.Timeout | null = null;
  #status = '';
  #frame = 0;
  #logged = { status: '', at: performance.now() };

  constructor({ stderr }: World, label: string) {
    this.#stderr = stderr;
    this.#label = toTerminal(label);
    if (stderr.isTTY === true) this.#timer = setInterval(() => this.#draw(), SPINNER_MS).unref();
    stderr.write(`${toTerminal(label)}... `);
  }

  update(status: string, isLogged: boolean): void {
    this.#status = status;
    if (isLogged && this.#timer === null) this.#log(status);
  }

  end(text: string): void {
    if (this.#timer === null) {
      this.#stderr.write(`${toTerminal(text)}\n`);
      return;
    }
    clearInterval(this.#timer);
    this.#stderr.write(`\r\u001B[K${this.#label}... ${toTerminal(text)}\n`);
  }

  #log(status: string): void {
    const at = performance.now();
    if (status === this.#logged.status || at - this.#logged.at < LOG_EVERY_MS) return;
    this.#logged = { status, at };
    this.#stderr.write(`${toTerminal(status)}\n${this.#label}... `);
  }

  #draw(): void {
    this.#frame = (this.#frame + 1) % SPINNER.length;
    const line = `${this.#label}... ${SPINNER[this.#frame]} ${toTerminal(this.#status)}`;
    // Only one row is erased, so a line that wraps would fill the screen. A terminal without a size has 0 columns.
    const width = this.#stderr.columns || WIDTH_DEFAULT;
    this.#stderr.write(`\r\u001B[K${cut(line, width - 1)}`);
  }
}
