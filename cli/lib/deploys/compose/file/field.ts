import { UsageError } from '../../../line/cli-error.ts';
import { isList, isMap, type Tree, type TreeMap } from './tree.ts';
import { parseDockerSizeMiB } from '../../../../../src/lib/text/parse-size.ts';

const UNIT_SECONDS: Readonly<Record<string, number>> = {
  ns: 1e-9,
  us: 1e-6,
  µs: 1e-6,
  ms: 1e-3,
  s: 1,
  m: 60,
  h: 3_600,
  d: 86_400,
  w: 604_800,
};
const DURATION_PART = /(\d*\.?\d+)([nuµm]?s|[mhdw])/g;

/**
 * Reads a value of a Compose file, and remembers which of its keys were asked for. The plan reports all other keys, so
 * none is dropped silently. Each reader returns null or nothing for an absent value.
 */
export class Field {
  /** `services.web.ports[0]` */
  readonly at: string;
  readonly value: Tree;
  /** Made on demand, because most fields have no children and a map is large. */
  #asked: Map<string, Field> | undefined;
  #isSettled = false;

  constructor(value: Tree | undefined, at = '') {
    this.value = value ?? null;
    this.at = at;
  }

  get(key: string): Field {
    const map = this.map();
    const value = Object.hasOwn(map, key) ? map[key] : null;
    return this.#child(key, value, this.at === '' ? key : `${this.at}.${key}`);
  }

  map(): TreeMap {
    if (this.value === null || isMap(this.value)) return this.value ?? {};
    throw this.invalid('expected "key: value" lines');
  }

  entries(): readonly (readonly [string, Field])[] {
    return Object.keys(this.map()).map((key) => [key, this.get(key)]);
  }

  /** A single string counts as a list of one. */
  items(): readonly Field[] {
    if (isMap(this.value)) throw this.invalid('expected a list');
    if (!isList(this.value)) return this.value === null ? [] : [this];
    return this.value.map((item, index) => this.#child(String(index), item, `${this.at}[${index}]`));
  }

  text(): string | null {
    if (this.value === null || typeof this.value === 'string') return this.value;
    throw this.invalid('expected text', 'Put quotes around a value that contains ": " or starts with [ or {');
  }

  mustText(): string {
    const text = this.text();
    if (text === null || text === '') throw this.invalid('a value is required');
    return text;
  }

  texts(): readonly string[] {
    return this.items().map((item) => item.text() ?? '');
  }

  flag(): boolean | null {
    const match = this.#match(/^(?:(true|yes|y|on)|false|no|n|off)$/i, 'true or false');
    return match && match[1] !== undefined;
  }

  count(): number | null {
    const match = this.#match(/^\d{1,9}$/, 'a whole number');
    return match && Number(match[0]);
  }

  seconds(): number | null {
    const match = this.#match(/^(?:0|(?:(?:\d*\.)?\d+(?:[nuµm]?s|[mhdw]))+)$/, 'a duration such as 1m30s');
    if (match === null) return null;
    return [...match[0].matchAll(DURATION_PART)].reduce(
      (sum, [, amount, unit = '']) => sum + Number(amount) * (UNIT_SECONDS[unit] ?? 0),
      0,
    );
  }

  mebibytes(): number | null {
    const text = this.text()?.trim() ?? '';
    if (text === '' || text === '-1') return null;
    const mib = parseDockerSizeMiB(text, 'b');
    if (mib === null) throw this.invalid(`expected a size such as 512m, got "${text}"`);
    return mib;
  }

  /** Counts everything below this field as read. */
  settle(): void {
    this.#isSettled = true;
  }

  /** The fields that nobody asked for. Compose itself ignores `x-` keys. */
  unread(): readonly Field[] {
    if (this.#isSettled) return [];
    if (!isMap(this.value)) return [...(this.#asked?.values() ?? [])].flatMap((item) => item.unread());
    return Object.keys(this.value).flatMap(
      (key) => this.#asked?.get(key)?.unread() ?? (key.startsWith('x-') ? [] : [this.get(key)]),
    );
  }

  invalid(found: string, hint?: string): UsageError {
    return new UsageError(`Invalid ${this.at}: ${found}`, hint);
  }

  #child(key: string, value: Tree | undefined, at: string): Field {
    this.#asked ??= new Map();
    const child = this.#asked.get(key) ?? new Field(value, at);
    this.#asked.set(key, child);
    return child;
  }

  #match(pattern: RegExp, expected: string): RegExpExecArray | null {
    const text = this.text()?.trim();
    if (text === undefined || text === '') return null;
    const match = pattern.exec(text);
    if (match === null) throw this.invalid(`expected ${expected}, got "${text}"`);
    return match;
  }
}
