import { readScript } from '../../../../../outside/read-script.ts';
import { scriptsFolder } from '../../../../../outside/server-scripts.ts';
import { INDEX_MARK, type Origin } from '../../../../../src/data/databases/index-origin.ts';
import type { ExecSpec } from '../../../../../src/interfaces/runtime.ts';
import { shellQuote } from '../../../../../src/lib/text/shell-quote.ts';

export const NOT_SERVED = 3;
export const NOT_NEEDED = 4;

const SCRIPT = readScript(import.meta.dirname, 'rebuild-indexes.sh', { MARK: INDEX_MARK });
const INDEXES_SQL = readScript(scriptsFolder('postgresql'), 'unportable-indexes.sql');

/** @param folder as the dyno sees it */
export function rebuildSpec(folder: string, arch: string, origin: Origin): ExecSpec {
  const argv = ['/bin/sh', '-c', SCRIPT, 'sh', folder, arch, origin];
  return { argv, command: argv.map(shellQuote).join(' '), env: { KITH_INDEXES_SQL: INDEXES_SQL }, tty: null };
}
