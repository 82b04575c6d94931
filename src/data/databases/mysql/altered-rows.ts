/* Dumps turn the strict mode off. The server then changes what it cannot store, and only warns. */
import { visibleText } from '../../../lib/text/visible-text.ts';

/** Makes the client print the warnings of each statement. */
export const SHOW_WARNINGS = '--show-warnings';
const LINE_CHARS_MAX = 1_000;
/** By the server's code. It also reports an empty ENUM as truncated (1265), although that value stays the same. */
const CHANGES: Readonly<Record<string, string>> = {
  1264: 'The server changed numbers that do not fit their column',
  1266: 'The server lacks an engine of the dump',
  1366: 'The server changed values that it could not read, so the file may have been saved in another encoding',
};

export type AlteredRows = {
  /** Takes the client's output. */
  readonly read: (chunk: Buffer) => void;
  /** One for each kind of change, with its first case. */
  warnings(): readonly string[];
};

/** @param database is left out of the warnings */
export function alteredRows(database: string): AlteredRows {
  const found = new Map<string, string>();
  let rest = '';
  return {
    read(chunk: Buffer): void {
      const lines = (rest + chunk.toString('latin1')).split('\n');
      rest = (lines.pop() ?? '').slice(0, LINE_CHARS_MAX);
      for (const line of lines) {
        const [, code = '', said = ''] =
          /^Warning \(Code (\d+)\): (.*)/.exec(line.slice(0, LINE_CHARS_MAX)) ?? [];
        if (CHANGES[code] === undefined || found.has(code)) continue;
        const first = withoutDatabase(Buffer.from(said, 'latin1').toString(), database);
        found.set(code, `${CHANGES[code]}. The first case: ${visibleText(first)}`);
      }
    },
    warnings: () => [...found.values()],
  };
}

/** A message of the server, without the name of a temporary database. */
export function withoutDatabase(message: string, database: string): string {
  return message.replaceAll(`${database}.`, '').replaceAll(`\`${database}\`.`, '');
}
