import { createReadStream } from 'node:fs';
import { stat } from 'node:fs/promises';
import { dirname, isAbsolute, join, posix, resolve } from 'node:path';
import { Readable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { pack } from 'tar-stream';
import { fileError } from '../../line/file-error.ts';
import { portablePath } from '../../portable-path.ts';
import { commandFinder } from './command-finder.ts';
import { LineSplitter } from '../../../../src/lib/text/line-splitter.ts';

const INCLUDE = /^[ \t]*\\(i|include|ir|include_relative)[ \t]+(?:'([^']+)'|([^\s;]+))/;
const OUTPUT = /^[ \t]*\\(?:o|out|gx?|w|write)[ \t]+(?:'([^']+)'|([^\s;(][^\s;]*))/;
const PIPED_OUTPUT = /^[ \t]*\\(?:o|out|gx?|w|write)[ \t]+(?:\([^)]*\)[ \t]*)?\|/;
const COPY_TOKENS = /'(?:[^']|'')*'|"[^"]*"|[()]|[^\s()'";]+/g;
const NOT_A_FILE = /^(?:p?std(?:in|out)$|program$|\||\/dev\/)/i;

type SqlFile = { readonly path: string; readonly size: number };
type CopyTarget = { readonly token: string; readonly index: number; readonly isWritten: boolean };
type OnCommand = (line: string) => void;

/** By their portable paths, at which the dyno gets them. */
export type SqlFiles = ReadonlyMap<string, SqlFile>;

export type CopiedFile = {
  readonly file: string;
  readonly isWritten: boolean;
  /** The same command with `stdout` in place of the file. */
  readonly withStdout: string;
};

/** The word after the first `to` or `from` of a `\copy` command, outside quotes and parentheses. */
function copyTarget(command: string): CopyTarget | null {
  if (!/^[ \t]*\\copy\s/i.test(command)) return null;
  let depth = 0;
  let direction: string | null = null;
  for (const { 0: token, index } of command.matchAll(COPY_TOKENS)) {
    if (direction !== null) return { token, index, isWritten: direction === 'to' };
    depth += Number(token === '(') - Number(token === ')');
    if (depth === 0 && /^(?:to|from)$/i.test(token)) direction = token.toLowerCase();
  }
  return null;
}

/** The file of a `\copy` command, or null. */
export function fileCopiedBy(command: string): CopiedFile | null {
  const target = copyTarget(command);
  if (target === null) return null;
  const { token, index, isWritten } = target;
  const file = fileAmong([/^'(.*)'$/s.exec(token)?.[1]?.replaceAll("''", "'"), token]);
  const withStdout = `${command.slice(0, index)} stdout ${command.slice(index + token.length)}`;
  return file === null ? null : { file, isWritten, withStdout };
}

/** Whether a command of `psql` sends its output to a program. */
export function feedsProgram(command: string): boolean {
  const target = copyTarget(command);
  return target === null ? PIPED_OUTPUT.test(command) : target.isWritten && /^program$/i.test(target.token);
}

/** The file that a command of `psql` reads, or null. */
export function fileReadBy(command: string): string | null {
  const copied = fileCopiedBy(command);
  return copied?.isWritten === false ? copied.file : fileAmong(INCLUDE.exec(command)?.slice(2));
}

/** The file that a command of `psql` writes, or null. */
export function fileWrittenBy(command: string): string | null {
  const copied = fileCopiedBy(command);
  return copied?.isWritten === true ? copied.file : fileAmong(OUTPUT.exec(command)?.slice(1));
}

function fileAmong([quoted, bare]: readonly (string | undefined)[] = []): string | null {
  const name = quoted ?? bare;
  return name === undefined || NOT_A_FILE.test(name) ? null : name;
}

/** A script, after the files that it reads by relative paths with `\i`, `\ir` and `\copy`. `psql` reports missing ones. */
export async function findSqlFiles(script: string, cwd: string, onCommand?: OnCommand): Promise<SqlFiles> {
  const { size } = await stat(script);
  const named = await findNamed(new Map([[portablePath(script), script]]), cwd, onCommand);
  named.delete(portablePath(script));
  return new Map([...named, [portablePath(script), { path: script, size }]]);
}

/** The files that the command of `-c` reads. */
export function findFilesOf(command: string, cwd: string, onCommand: OnCommand): Promise<SqlFiles> {
  const script = join(cwd, '-c');
  return findNamed(new Map([[portablePath(script), script]]), cwd, onCommand, command);
}

/** @param command stands for the content of the first script */
async function findNamed(
  scripts: Map<string, string>,
  cwd: string,
  onCommand?: OnCommand,
  command?: string,
): Promise<Map<string, SqlFile>> {
  const files = new Map<string, SqlFile>();
  const [first] = scripts.keys();
  for (const [inDyno, path] of scripts) {
    for await (const line of command !== undefined && inDyno === first ? [command] : commandLines(path)) {
      onCommand?.(line);
      const [include, written] = [INCLUDE.exec(line), fileReadBy(line)];
      if (written === null || isAbsolute(written)) continue;
      // In the quotes of an include, psql reads two backslashes as one.
      const name = include === null ? written : written.replaceAll('\\\\', '\\');
      const isBeside = include?.[1] === 'ir' || include?.[1] === 'include_relative';
      const named = resolve(isBeside ? dirname(path) : cwd, name);
      const found = await stat(named).catch(() => null);
      if (found?.isFile() !== true) continue;
      // The dyno's psql takes a backslash as part of a name, so the file gets that name there.
      const target = posix.resolve(isBeside ? posix.dirname(inDyno) : portablePath(cwd), name);
      files.set(target, { path: named, size: found.size });
      if (include !== null) scripts.set(target, named);
    }
  }
  return new Map([...files].toReversed());
}

/** A tar archive of the files. Calls `onError` and ends early if one cannot be read, or has changed its size. */
export function packSqlFiles(files: SqlFiles, onError: (error: Error) => void): Readable {
  const archive = pack();
  const fill = async (): Promise<void> => {
    for (const [inDyno, { path, size }] of files) {
      try {
        await pipeline(createReadStream(path), archive.entry({ name: inDyno.slice(1), size }));
      } catch (error) {
        onError(fileError(path, error));
        archive.destroy();
        return;
      }
    }
    archive.finalize();
  };
  async function* chunks(): AsyncGenerator<Buffer> {
    const filled = fill();
    try {
      for await (const chunk of archive) yield chunk as Buffer;
    } catch {
      await filled;
    }
  }
  return Readable.from(chunks(), { objectMode: false });
}

async function* commandLines(path: string): AsyncGenerator<string> {
  // The decoder drops a byte order mark.
  const decoder = new TextDecoder();
  const commandIn = commandFinder();
  // One INSERT can hold a whole table.
  const splitter = new LineSplitter(2 ** 28);
  try {
    for await (const chunk of createReadStream(path)) {
      const lines = splitter.push(decoder.decode(chunk as Buffer, { stream: true }));
      yield* lines.flatMap((line) => commandIn(line) ?? []);
    }
  } catch (error) {
    throw fileError(path, error);
  }
  yield* splitter.end().flatMap((line) => commandIn(line) ?? []);
}
