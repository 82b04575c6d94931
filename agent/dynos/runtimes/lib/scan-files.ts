import { readScript } from '../../../../outside/read-script.ts';
import { pathIn, SKIPPED_FOLDERS, type FileScan } from '../../../../src/lib/reports/unkept-data.ts';

const SCAN_SCRIPT = readScript(import.meta.dirname, 'scan-files.sh');
export const SCAN_MS_MAX = 20_000;
export const SCAN_BYTES_MAX = 2 ** 20;
const CODE = 'code ./';

/** The arguments for `sh`. See scan-files.sh. */
export function scanArgs(startFile: string, grain: 'fine' | 'coarse'): string[] {
  const patterns = SKIPPED_FOLDERS.map((folder) => (folder.startsWith('/') ? `.${folder}` : `*/${folder}`));
  const skips = patterns.flatMap((pattern) => ['-path', pattern, '-prune', '-o']);
  return ['-c', SCAN_SCRIPT, 'sh', startFile, grain, ...skips];
}

/** @param root where the script ran, as the dyno sees it */
export function parseScan(output: string, root: string): FileScan {
  const lines = output.split('\n');
  const sizes = new Map<string, number>();
  for (const line of lines) {
    const [, bytes, name] = /^data (\d+) \.\/(.+)$/s.exec(line) ?? [];
    if (name === undefined) continue;
    const path = pathIn(root, name);
    sizes.set(path, (sizes.get(path) ?? 0) + Number(bytes));
  }
  const code = lines.flatMap((line) => (line.startsWith(CODE) ? pathIn(root, line.slice(CODE.length)) : []));
  return { databases: [...sizes.keys()], sizes, code, declared: [], isCut: lines.includes('more') };
}
