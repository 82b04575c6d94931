import { formatLogTime } from '../../lib/text/log-time.ts';
import type { LogLine } from './line.ts';

/** `TIME source[process]: text`, without a newline. */
export function formatLogLine(line: Pick<LogLine, 'timeUs' | 'source' | 'process' | 'text'>): string {
  return `${formatLogTime(line.timeUs)} ${line.source}[${line.process}]: ${line.text}`;
}
