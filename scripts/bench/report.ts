import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { cpus, loadavg, totalmem, release } from 'node:os';
import { join } from 'node:path';
import { ROOT } from '../lib/agent-process.ts';
import { builtLauncher } from '../lib/built-kith.ts';

const PATHS = [join(ROOT, 'BENCHMARKS.md'), join(import.meta.dirname, 'README.md')] as const;

/** The result of a benchmark, as shown in BENCHMARKS.md. */
export type Finding = {
  /** Markdown: the tables and the notes needed to read them. */
  readonly body: string;
  /** Each target and whether this run met it. Set `found` only for a figure that the body does not show. */
  readonly aims: readonly { readonly aim: string; readonly found?: string; readonly isMet: boolean }[];
};

/** Describes the host's hardware, software and load during a benchmark. */
export function machineLine(loadBefore: number): string {
  const [cpu] = cpus();
  const memoryGiB = Math.round(totalmem() / 2 ** 30);
  const version = execFileSync(builtLauncher(), ['version'], { encoding: 'utf8', stdio: 'pipe' });
  return [
    `Kith ${/^kith\/(\S+)/.exec(version)?.[1] ?? 'of an unknown version'}`,
    `${new Date().toISOString().slice(0, 16).replace('T', ' ')} UTC`,
    `${cpus().length} cores of ${cpu?.model ?? 'an unknown CPU'}`,
    `${memoryGiB} GiB`,
    `Linux ${release()}`,
    `Node ${process.versions.node}`,
    `load average before ${loadBefore.toFixed(1)}, after ${(loadavg()[0] ?? 0).toFixed(1)}`,
  ].join(' · ');
}

export function renderFinding({ body, aims }: Finding, machine: string): string {
  const rows = aims.map(
    ({ aim, found, isMet }) =>
      `| ${aim} | ${isMet ? 'met' : 'missed'}${found === undefined ? '' : ` (${found})`} |`,
  );
  const table = aims.length === 0 ? [] : ['', '| Target | Result |', '| --- | --- |', ...rows];
  return [`_${machine}_`, '', body, ...table].join('\n');
}

/** Replaces the text between the benchmark's markers, if a page has them. The rest of the file is not generated. */
export function writeFinding(name: string, text: string): void {
  const [begin, end] = [`<!-- bench:${name} -->`, `<!-- /bench:${name} -->`];
  const path = PATHS.find((each) => readFileSync(each, 'utf8').includes(begin));
  if (path === undefined) return;
  const file = readFileSync(path, 'utf8');
  const from = file.indexOf(begin);
  const to = file.indexOf(end);
  if (to < from) throw new Error(`${path} has no ${end} after ${begin}`);
  writeFileSync(path, `${file.slice(0, from + begin.length)}\n${text}\n${file.slice(to)}`);
}
