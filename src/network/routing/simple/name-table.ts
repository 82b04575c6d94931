import { HOP_BY_HOP, ROUTER_PREFIX } from '../http1/header-role.ts';
import { NAME_BYTES_MAX, type HeadReader } from './head-reader.ts';
import { Word } from './word.ts';

type Entry<Meaning> = { readonly word: Word; readonly meaning: Meaning | 'complex' };

/** Looks up header names in bytes. Hop-by-hop headers are `complex` unless they are given another meaning. */
export class NameTable<Meaning extends string> {
  readonly #byLength: Entry<Meaning>[][] = Array.from({ length: NAME_BYTES_MAX + 1 }, () => []);

  /** @param complex further names that need the full parser */
  constructor(meanings: Readonly<Record<string, Meaning>>, complex: Iterable<string>) {
    for (const [name, meaning] of Object.entries(meanings)) this.#add(name, meaning);
    for (const name of [...HOP_BY_HOP, ...complex]) this.#add(name, 'complex');
    const prefix = { word: new Word(ROUTER_PREFIX, 'in any case'), meaning: 'complex' } as const;
    for (const entries of this.#byLength.slice(ROUTER_PREFIX.length)) entries.push(prefix);
  }

  meaningOf({ input, start, nameEnd }: HeadReader): Meaning | 'complex' | 'ordinary' {
    const entries = this.#byLength[nameEnd - start];
    return entries?.find(({ word }) => word.isAt(input.view, start))?.meaning ?? 'ordinary';
  }

  #add(name: string, meaning: Meaning | 'complex'): void {
    // The colon and space make a short name long enough.
    const word = new Word(name.length < 4 ? `${name}: ` : name, 'in any case');
    this.#byLength[name.length]?.push({ word, meaning });
  }
}
