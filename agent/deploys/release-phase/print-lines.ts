import { withRedisAdvice } from '../../../src/lib/databases/redis/advice.ts';
import { LineSplitter } from '../../../src/lib/text/line-splitter.ts';

/** Prints a command's output as whole lines. */
export class LinePrinter {
  readonly #print: (line: string) => void;
  readonly #decoder = new TextDecoder();
  readonly #lines = new LineSplitter();

  constructor(print: (line: string) => void) {
    this.#print = withRedisAdvice(print);
  }

  write(chunk: Uint8Array): void {
    for (const line of this.#lines.push(this.#decoder.decode(chunk, { stream: true }))) this.#print(line);
  }

  end(): void {
    for (const line of this.#lines.end()) this.#print(line);
  }
}
