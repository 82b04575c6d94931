import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../../../scripts/lib/agent-process.ts';

export const DOCS = join(ROOT, 'docs');

/** Every indented line of a guide is a command. Outside `guides/`, the guide ends with the numbered sections. */
export function commandsOf(page: string): string[] {
  const whole = readFileSync(join(DOCS, page), 'utf8');
  const text = page.startsWith('guides/') ? whole : whole.replace(/^## \D[\s\S]*/m, '');
  if (text.includes('```')) throw new Error(`Indent the code in ${page}, so that its test runs it`);
  return [...text.matchAll(/^ {4,}(\S.*)$/gm)].map(([, line = '']) => line);
}

/** Runs a guide's commands in order, and lets a test look at the cluster between them. */
export class GuideReader {
  readonly #left: string[];
  readonly #run: (line: string) => Promise<string>;

  constructor(page: string, run: (line: string) => Promise<string>) {
    this.#left = commandsOf(page);
    this.#run = run;
  }

  /** Continues up to and including the next command that contains `text`. @returns its output */
  through(text: string): Promise<string> {
    const at = this.#left.findIndex((line) => line.includes(text));
    if (at === -1) throw new Error(`The guide has no further command with "${text}"`);
    return this.#next(at + 1);
  }

  /** Runs the remaining commands. @returns the output of the last one */
  finish(): Promise<string> {
    return this.#next(this.#left.length);
  }

  async #next(count: number): Promise<string> {
    let output = '';
    for (const line of this.#left.splice(0, count)) output = await this.#run(line);
    return output;
  }
}
