import type { LogFilter, LogLine } from './line.ts';

/** The process filter `web` matches every `web.N`; `web.1` matches only that dyno. */
export function matchesFilter(filter: LogFilter, line: Pick<LogLine, 'source' | 'process'>): boolean {
  if (filter.source !== undefined && filter.source !== line.source) return false;
  if (filter.process === undefined || filter.process === line.process) return true;
  const dot = line.process.lastIndexOf('.');
  return dot !== -1 && line.process.slice(0, dot) === filter.process;
}
