/*
 * Dumps turn the strict mode off. The server then changes what it cannot store, and only warns. Only it can tell
 * text from the raw bytes of a BLOB, so its warnings decide.
 */
import type { PlatformError } from '../../../errors.ts';
import { visibleText } from '../../../lib/text/visible-text.ts';
import { refusal } from './refusal.ts';

/** Makes the client print the warnings of each statement. */
export const SHOW_WARNINGS = '--show-warnings';
/** Warnings name no line, so the SQL prints this and a line before a statement. Line 0 means unknown. */
export const LINE_MARK = 'kith-line ';
export const ENCODING_ADVICE =
  'Export the database again, and do not save the file in an editor. If it is in Latin-1, begin it with `SET NAMES latin1;` and remove any other SET NAMES';
const LINE_CHARS_MAX = 1_000;
/** By the server's code. It also reports an empty ENUM as truncated (1265), although that value stays the same. */
const CHANGES: Readonly<Record<string, string>> = {
  1264: 'The server changed numbers that do not fit their column',
  1266: 'The server lacks an engine of the dump',
  1366: 'The server changed values that do not suit the type of their column',
};

export type AlteredRows = {
  /** Takes the client's output. */
  readonly read: (chunk: Buffer) => void;
  /** Passes the client's input on. Throws as soon as text was lost. */
  guard(sql: AsyncIterable<Buffer>): AsyncGenerator<Buffer>;
  /** One for each kind of change, with its first case. Throws if text was lost. */
  warnings(): readonly string[];
};

/**
 * @param database is left out of the warnings
 * @param outcome begins the hint of a refusal
 */
export function alteredRows(database: string, outcome: string = ''): AlteredRows {
  const found = new Map<string, string>();
  let [rest, atLine] = ['', 0];
  let lost: PlatformError | null = null;
  return {
    read(chunk: Buffer): void {
      const lines = (rest + chunk.toString('latin1')).split('\n');
      rest = (lines.pop() ?? '').slice(0, LINE_CHARS_MAX);
      for (const line of lines) {
        if (line.startsWith(LINE_MARK)) atLine = Number(line.slice(LINE_MARK.length));
        const [, code = '', said = ''] =
          /^Warning \(Code (\d+)\): (.*)/.exec(line.slice(0, LINE_CHARS_MAX)) ?? [];
        const isLoss = losesText(Number(code), said);
        if (lost !== null || CHANGES[code] === undefined || (found.has(code) && !isLoss)) continue;
        const first = visibleText(withoutDatabase(Buffer.from(said, 'latin1').toString(), database));
        const place = atLine > 0 ? `The statement at line ${atLine}` : 'The dump';
        if (isLoss)
          lost = refusal(
            `${place} has text that the server would store as "?": ${first}`,
            outcome + ENCODING_ADVICE,
          );
        else found.set(code, `${CHANGES[code]}. The first case: ${first}`);
      }
    },
    async *guard(sql: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
      for await (const chunk of sql) {
        if (lost !== null) throw lost;
        yield chunk;
      }
    },
    warnings(): readonly string[] {
      if (lost !== null) throw lost;
      return [...found.values()];
    },
  };
}

/** The code also stands for a bad number. In any language, only the message about text quotes bytes such as `\xE9`. */
export function losesText(code: number, message: string): boolean {
  return code === 1366 && /\\x[\dA-F]{2}/.test(message);
}

/** A message of the server, without the name of a temporary database. */
export function withoutDatabase(message: string, database: string): string {
  return message.replaceAll(`${database}.`, '').replaceAll(`\`${database}\`.`, '');
}
