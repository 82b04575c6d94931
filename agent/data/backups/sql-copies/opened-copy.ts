import { mkdir, rm, writeFile } from 'node:fs/promises';
import { freemem } from 'node:os';
import { join } from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { readScript } from '../../../../outside/read-script.ts';
import { asError, PlatformError } from '../../../../src/errors.ts';
import type { OpenedCopy } from '../../../../src/interfaces/image-servers.ts';
import { ISOLATED_PATH } from '../../../../src/interfaces/runtime.ts';
import type { SlugFiles } from '../../../../src/interfaces/slug-files.ts';
import type { ImageEngine, ImageLogin } from '../../../../src/lib/databases/image-servers.ts';
import { plainLine } from '../../../../src/lib/text/plain-text.ts';
import { MarkedOutput } from '../../lib/marked-output.ts';
import { type Bench, isolatedMemoryMiB } from '../test-restores/open-database.ts';

type Verdict = { readonly outcome: string; readonly detail: string };

/** Beside the volume's files, because no password may be an argument. */
const LOGIN = 'login';
const script = (name: string): string =>
  readScript(import.meta.dirname, name, { LOGIN: join(ISOLATED_PATH, LOGIN) });
const SCRIPTS = { mysql: script('mysql.sh'), postgresql: script('postgresql.sh') };
const VERDICT = /^\nkith-verdict (\w+) ([^\n]*)\n/;
const DETAIL_LENGTH_MAX = 400;

/** @param path the server's folder, below the bench's */
export function openedCopy(
  bench: Bench,
  engine: ImageEngine,
  path: string,
): Omit<OpenedCopy, typeof Symbol.asyncDispose> {
  /** Yields the script's output, and returns its last words. */
  async function* run(words: readonly string[]): AsyncGenerator<Uint8Array, string> {
    let detail = '';
    for (const fetch of [...bench.slugs, null]) {
      // The image of a destroyed app may be gone.
      const slug = fetch === null ? null : await fetch().catch(() => undefined);
      if (slug === undefined) continue;
      const verdict = yield* runIn(bench, slug, SCRIPTS[engine], join(ISOLATED_PATH, path), words);
      detail = verdict.detail;
      if (verdict.outcome === 'absent') continue;
      if (verdict.outcome !== 'passed') break;
      return detail;
    }
    throw new PlatformError('precondition_failed', `Cannot read the backup's database: ${detail}`, {
      hint: 'It opens with the image that its app runs now, so that must have the same major version',
    });
  }
  return {
    engine,
    async inspect(login) {
      await writeLogin(join(bench.folder, LOGIN), login);
      let words = '';
      const lines = async function* (): AsyncGenerator<Uint8Array> {
        words = yield* run(['inspect']);
      };
      const databases = (await text(Readable.from(lines()))).split('\n').filter((name) => name !== '');
      return { databases, acceptsLogin: words === 'accepts' && login.password !== null };
    },
    async *dump(database, tables = []) {
      yield* run(['dump', database ?? '', ...(engine === 'postgresql' ? tables.flatMap(tableOptions) : [])]);
    },
  };
}

async function* runIn(
  { runtime, folder, signal }: Bench,
  slug: SlugFiles | null,
  script: string,
  path: string,
  words: readonly string[],
): AsyncGenerator<Uint8Array, Verdict> {
  const [marked, done, memoryMiB] = [new MarkedOutput(), new AbortController(), isolatedMemoryMiB(freemem())];
  if (memoryMiB === null)
    throw new PlatformError(
      'no_capacity',
      "Cannot read the backup's database: its host has too little free memory",
    );
  const output = new PassThrough({ highWaterMark: 256 * 1024 }).on('error', () => undefined);
  const spec = { slug, folder, script, args: [path, marked.mark, ...words], memoryMiB, output };
  const ended = runtime.runIsolated(spec, AbortSignal.any([signal, done.signal])).then(
    () => void output.end(),
    (error: unknown) => void output.destroy(asError(error)),
  );
  try {
    for await (const chunk of output as AsyncIterable<Buffer>) {
      const bytes = marked.push(chunk);
      if (bytes.length > 0) yield bytes;
      const [, outcome, said = ''] = VERDICT.exec(marked.said ?? '') ?? [];
      if (outcome !== undefined) return { outcome, detail: plainLine(said.trim(), DETAIL_LENGTH_MAX) };
    }
    return {
      outcome: 'untried',
      detail: `its server ended early. It needs /bin/sh, and may use ${memoryMiB} MiB of memory`,
    };
  } finally {
    done.abort();
    await ended;
  }
}

async function writeLogin(folder: string, { user, password, database, admin }: ImageLogin): Promise<void> {
  // An earlier script may have left a link here.
  await rm(folder, { recursive: true, force: true });
  await mkdir(folder);
  for (const [name, value] of Object.entries({
    user,
    password: password ?? '',
    database: database ?? '',
    admin: admin.password,
  }))
    if (value !== null) await writeFile(join(folder, name), value, { flag: 'wx', mode: 0o600 });
}

/** Quotes keep pg_dump from reading a name as a pattern. */
function tableOptions(table: string): readonly string[] {
  const names = (table.includes('.') ? table : `public.${table}`).split('.');
  return ['--strict-names', `--table=${names.map((name) => `"${name.replaceAll('"', '""')}"`).join('.')}`];
}
