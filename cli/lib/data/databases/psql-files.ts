/*
 * A dyno's `psql` sees the dyno's files, but its user means local ones. Kith uploads the files that it reads, and saves the
 * rows of a lone `\copy … to`. Any other use of a file must fail, or a DELETE could follow an export that is lost.
 */
import { randomBytes } from 'node:crypto';
import { access, constants, realpath, stat } from 'node:fs/promises';
import { homedir } from 'node:os';
import { dirname, resolve } from 'node:path';
import { PassThrough, Transform } from 'node:stream';
import { replaceFile } from '../../../../outside/replace.ts';
import { CliError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';
import { fileError } from '../../line/file-error.ts';
import { commandFinder } from './command-finder.ts';
import { runDatabaseClient, type DatabaseClient } from './database-client.ts';
import { feedsProgram, fileReadBy, fileWrittenBy, type CopiedFile } from './sql-files.ts';

/** The kernel ends `psql` at its first write to a file, however the command names that file. */
export const NO_WRITES = ['export PSQL_HISTORY=/dev/null', 'ulimit -c 0', 'ulimit -f 0'];
/** After this, such a write fails, and the session goes on. */
export const SURVIVE_WRITES = "trap '' XFSZ";
/** 128 plus SIGXFSZ. */
export const WROTE_STATUS = 153;

export function cannotWrite(file: string | null): CliError {
  return new CliError(`psql runs in a dyno, so it cannot write ${file === null ? 'a file' : `"${file}"`}`, {
    hint: `Redirect the output, or run the export by itself: \`kith pg:psql -c "\\copy TABLE to 'FILE' csv" -a APP\``,
  });
}

/** Null unless the command's output would stay in the dyno. `psql` ignores the failure of a program that it feeds. */
export function lostOutput(command: string): CliError | null {
  const written = fileWrittenBy(command);
  if (written !== null) return cannotWrite(written);
  if (!feedsProgram(command)) return null;
  return new CliError('psql runs in a dyno, so it cannot write to a program on this computer', {
    hint: 'Pipe the output of this command instead: `kith pg:psql -c "\\copy TABLE to stdout csv" -a APP`',
  });
}

export function cannotRead(file: string): CliError {
  return new CliError(`psql runs in a dyno, so it cannot read "${file}"`, {
    hint: 'Use a relative path. Pass the SQL with -c, or run `kith pg:psql -f FILE -a APP`',
  });
}

/** Runs `\copy … to stdout` instead. The file appears only once `psql` has succeeded. */
export async function copyToFile(
  context: Context,
  url: URL,
  client: DatabaseClient,
  { file, withStdout }: CopiedFile,
): Promise<number> {
  const named = resolve(context.world.cwd, file.replace(/^~(?=\/)/, homedir));
  const path = await realpath(named).catch(() => named);
  const fail = (error: unknown): never => {
    throw fileError(named, error);
  };
  await access(dirname(path), constants.W_OK).catch(fail);
  const former = await stat(path).catch(() => null);
  if (former?.isFile() === false) fail('it is not a regular file');
  const mark = randomBytes(8).toString('hex');
  const stdout = new PassThrough();
  const ran = runDatabaseClient(context, url, {
    ...client,
    args: ['-X', '-c', withStdout],
    before: [`printf ${mark}`],
    stdout,
  }).finally(() => stdout.end());
  async function* rows(): AsyncGenerator<Buffer> {
    // The app's profile scripts may print before the mark.
    let head: Buffer | null = Buffer.alloc(0);
    for await (const chunk of stdout.iterator({ destroyOnReturn: false }) as AsyncIterable<Buffer>) {
      if (head === null) {
        yield chunk;
        continue;
      }
      head = Buffer.concat([head.subarray(-mark.length), chunk]);
      const at = head.indexOf(mark);
      if (at < 0) continue;
      yield head.subarray(at + mark.length);
      head = null;
    }
    if ((await ran) !== 0) throw new Error('psql failed');
  }
  const options = { draft: `${path}.${mark}.partial`, ...(former && { mode: former.mode & 0o777 }) };
  const saved = replaceFile(path, rows(), options).finally(() => stdout.resume());
  await Promise.allSettled([ran, saved]);
  const status = await ran;
  if (status === 0) await saved.catch(fail);
  return status;
}

/** Passes a piped script on, and ends it before the first line that names a file. */
export function untilFileNamed(onNamed: (error: CliError) => void): Transform {
  const commandIn = commandFinder();
  /** An unfinished line, which `psql` would not read yet either. */
  let held = '';
  let state: 'new' | 'begun' | 'ended' = 'new';
  const pass = (stream: Transform, lines: string): void => {
    if (state === 'ended' || lines === '') return;
    let start = 0;
    for (const line of lines.split('\n')) {
      const command = commandIn(line);
      const error = command === null ? null : pipedRefusal(command);
      if (error !== null) {
        onNamed(error);
        // Most scripts come in one piece. Then nothing runs, not even a TRUNCATE before the `\copy`.
        if (state === 'begun') stream.push(lines.slice(0, start), 'latin1');
        state = 'ended';
        stream.push(null);
        return;
      }
      start += line.length + 1;
    }
    state = 'begun';
    stream.push(lines, 'latin1');
  };
  return new Transform({
    transform(chunk: Buffer, _, done): void {
      const end = chunk.lastIndexOf('\n') + 1;
      if (end > 0) pass(this, held + chunk.toString('latin1', 0, end));
      held = (end > 0 ? '' : held) + chunk.toString('latin1', end);
      done();
    },
    flush(done): void {
      pass(this, held);
      done();
    },
  });
}

function pipedRefusal(command: string): CliError | null {
  const read = fileReadBy(command);
  return read === null ? lostOutput(command) : cannotRead(read);
}
