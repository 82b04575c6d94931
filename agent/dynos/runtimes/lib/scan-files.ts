import { readScript } from '../../../../outside/read-script.ts';
import { pathIn, type FileScan } from '../../../../src/lib/reports/unkept-data.ts';

export const SCAN_SCRIPT: string = readScript(import.meta.dirname, 'scan-files.sh');
export const SCAN_MS_MAX = 20_000;
export const SCAN_BYTES_MAX = 2 ** 20;

/** @param root where the script ran, as the dyno sees it */
export function parseScan(output: string, root: string): FileScan {
  const lines = output.split('\n');
  const paths = (start: string): readonly string[] =>
    lines.flatMap((line) => (line.startsWith(start) ? pathIn(root, line.slice(start.length)) : []));
  return { databases: paths('data ./'), code: paths('code ./'), declared: [] };
}
