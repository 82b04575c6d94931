import { relative } from 'node:path';
import { ROOT } from '../lib/agent-process.ts';

/** One line of what `test/helpers/record-cost.ts` writes. */
type Cost = { readonly file: string; readonly cpuMs: number; readonly clockMs: number };

const FILES_SHOWN = 15;

/** A table of the files that took the most CPU time. */
export function costliestFiles(lines: string): string {
  const costs = lines
    .split('\n')
    .filter((line) => line.endsWith('}'))
    .map((line) => JSON.parse(line) as Cost)
    .toSorted((a, b) => b.cpuMs - a.cpuMs);
  if (costs.length === 0) return '';
  const rows = costs
    .slice(0, FILES_SHOWN)
    .map(({ file, cpuMs, clockMs }) => `${seconds(cpuMs)}${seconds(clockMs)}  ${relative(ROOT, file)}\n`);
  const totalMs = costs.reduce((sum, { cpuMs }) => sum + cpuMs, 0);
  return [
    'The costliest files, with the processes that they start, but without containers:\n',
    '       CPU     clock\n',
    ...rows,
    `${seconds(totalMs)}            all files\n`,
  ].join('');
}

function seconds(ms: number): string {
  return `${(ms / 1_000).toFixed(1)} s`.padStart(10);
}
