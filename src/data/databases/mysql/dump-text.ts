import { joined, peek } from '../../../lib/collections/peek.ts';
import type { Warn } from './adapt-statement.ts';
import { postgresDump, refusal } from './refusal.ts';

/** The mark of a tar archive ends here. */
const HEAD_BYTES = 262;
const UNPACK = 'Unpack it, and load the .sql file';
/** By the start of the file, read as Latin-1. */
const OTHER_FILES: readonly (readonly [start: RegExp, what: string, hint: string])[] = [
  // oxlint-disable-next-line no-control-regex
  [/^(?:\xfd7zXZ|BZh\d1AY|7z\xbc\xaf|Rar!|\x1f\x8b|PK\x03\x04)/, 'an archive that Kith cannot open', UNPACK],
  [
    /^[^]{257}ustar/,
    'a tar archive',
    `${UNPACK}. For a volume's backup, use \`kith backups:download ID --sql\``,
  ],
  [/^age-encryption\.org/, 'sealed', 'Open it with `age -d`, or name the id of its backup'],
  [/^SQLite format 3/, 'a database of SQLite', 'Convert it to SQL for MySQL first'],
  [/^(?:\xef\xbb\xbf)?\s*</, 'a web page or XML', 'Export the database again, in the format SQL'],
];
/** What "é", "«" and "’" become when PowerShell reads UTF-8 in the code page 437 or 850. */
const GARBLED = /[├┬][^\0-\x7f─-╿]|[ΓÔ]Ç/;

/** A dump's bytes, without a byte order mark, and as UTF-8 if they were UTF-16. Refuses files that are not text. */
export async function* dumpText(source: AsyncIterable<Uint8Array>, warn: Warn): AsyncGenerator<Uint8Array> {
  const { head, tail } = await peek(source, HEAD_BYTES);
  try {
    const start = head.toString('latin1', 0, HEAD_BYTES);
    if (start.startsWith('PGDMP') || start.startsWith('toc.dat\0')) throw postgresDump();
    const [, what, hint = ''] = OTHER_FILES.find(([pattern]) => pattern.test(start)) ?? [];
    if (what !== undefined) throw refusal(`The file is not a dump in SQL: it is ${what}`, hint);
    const encoding = utf16Of(start);
    yield* encoding === null ? joined(head, tail) : fromUtf16(joined(head, tail), encoding, warn);
  } finally {
    await tail[Symbol.asyncIterator]().return?.();
  }
}

function utf16Of(start: string): string | null {
  if (/^(?:\xff\xfe|[^\0]\0[^\0]\0)/.test(start)) return 'utf-16le';
  return /^(?:\xfe\xff|\0[^\0]\0[^\0])/.test(start) ? 'utf-16be' : null;
}

async function* fromUtf16(
  source: AsyncIterable<Uint8Array>,
  encoding: string,
  warn: Warn,
): AsyncGenerator<Uint8Array> {
  const decoder = new TextDecoder(encoding, { fatal: true });
  const hint = 'Let the dump tool write the file itself, as with `mysqldump --result-file=FILE`';
  const decode = (chunk?: Uint8Array): string => {
    try {
      return decoder.decode(chunk, { stream: chunk !== undefined });
    } catch {
      throw refusal('The file begins as UTF-16, but is damaged or cut off', hint);
    }
  };
  let last = '';
  for await (const chunk of source) {
    const text = decode(chunk);
    if (GARBLED.test(last + text))
      warn(`PowerShell seems to have garbled the accents and binary data in this file. ${hint}`);
    last = text.at(-1) ?? last;
    yield Buffer.from(text);
  }
  decode();
}
