import { freemem } from 'node:os';
import { join } from 'node:path';
import { readScript } from '../../../../outside/read-script.ts';
import { explain } from '../../../../src/errors.ts';
import { ISOLATED_PATH, type Runtime } from '../../../../src/interfaces/runtime.ts';
import type { SlugFiles } from '../../../../src/interfaces/slug-files.ts';
import { type OpenedDatabase, PROOF_OUTCOMES } from '../../../../src/ledger/backups/proof-types.ts';

type Verdict = Pick<OpenedDatabase, 'outcome' | 'detail'>;

export type Bench = {
  readonly runtime: Pick<Runtime, 'runIsolated'>;
  /** The restored copy. */
  readonly folder: string;
  /** The images that may have the server, best first. The stack is tried after them. */
  readonly slugs: readonly (() => Promise<SlugFiles>)[];
  readonly signal: AbortSignal;
};

const script = (name: string): string => readScript(join(import.meta.dirname, 'scripts'), name);
const SCRIPTS = {
  postgresql: script('postgresql.sh'),
  mysql: script('mysql.sh'),
  redis: script('redis.sh'),
  sqlite: script('sqlite.sh'),
};
/** For the engines whose usual script takes no dump. */
const DUMP_SCRIPTS: Partial<typeof SCRIPTS> = { mysql: script('mysql-dump.sh') };
const CHECK_SQLITE = script('check-sqlite.py');
const OPEN_MS = 3_600_000;
const MEMORY_MIB = { min: 128, max: 2_048 };

/** Runs the database's real program on the copy, which it changes. */
export async function openDatabase(
  { runtime, folder, slugs, signal }: Bench,
  { engine, path, isDump = false }: Pick<OpenedDatabase, 'engine' | 'path'> & { readonly isDump?: boolean },
  { withinMs = OPEN_MS, freeBytes = freemem() } = {},
): Promise<Verdict> {
  const memoryMiB = isolatedMemoryMiB(freeBytes);
  if (memoryMiB === null) return { outcome: 'untried', detail: 'the host has too little free memory' };
  const late = AbortSignal.timeout(withinMs);
  const args = [join(ISOLATED_PATH, path), ...(engine === 'sqlite' ? [CHECK_SQLITE] : [])];
  const chosen = (isDump ? DUMP_SCRIPTS[engine] : undefined) ?? SCRIPTS[engine];
  let detail = '';
  try {
    for (const fetch of [...(engine === 'sqlite' ? [] : slugs), null]) {
      const spec = { slug: (await fetch?.()) ?? null, folder, script: chosen, args, memoryMiB };
      const output = await runtime.runIsolated(spec, AbortSignal.any([signal, late]));
      const [, tag, text] = /^kith-verdict (\w+) (.*)$/m.exec(output) ?? [];
      detail =
        text || `the test ended without a result. It needs /bin/sh, and may use ${memoryMiB} MiB of memory`;
      if (tag !== 'absent')
        return { outcome: PROOF_OUTCOMES.find((each) => each === tag) ?? 'untried', detail };
    }
  } catch (error) {
    signal.throwIfAborted();
    detail = late.aborted ? 'the test reached its time limit' : explain(error);
  }
  return { outcome: 'untried', detail };
}

/** What a restored server may use. Null if the host has too little. */
export function isolatedMemoryMiB(freeBytes: number): number | null {
  const memoryMiB = Math.min(MEMORY_MIB.max, Math.floor(freeBytes / 2 / 1024 ** 2));
  return memoryMiB < MEMORY_MIB.min ? null : memoryMiB;
}
