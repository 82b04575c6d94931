import type { LogLineResource, LogSearchParams } from '../../src/api/monitoring/log-search.ts';

/** Separate searches, so that the router's many errors cannot crowd out the app's one. */
export const SUSPECT_WORDS: readonly Pick<LogSearchParams, 'source' | 'dyno' | 'grep'>[] = [
  { source: 'app', grep: 'error' },
  { source: 'app', grep: 'exception' },
  { source: 'app', grep: 'fatal' },
  { source: 'app', grep: 'panic' },
  { source: 'app', dyno: 'postgres' },
  { source: 'heroku', grep: 'error R' },
  { source: 'heroku', grep: 'to crashed' },
  { source: 'heroku', grep: 'at=error' },
];

const KINDS_PER_SOURCE_MAX = 3;
const KIND_CHARS = 48;

/** The first line of each kind. Lines are of one kind if they begin alike, apart from their numbers and ids. */
export function firstOfEachKind(lines: readonly LogLineResource[]): readonly LogLineResource[] {
  const kinds = new Map<string, LogLineResource>();
  for (const line of lines) {
    const kind = line.text.replace(/[\w-]+/g, (word) => (/\d/.test(word) ? '0' : word)).slice(0, KIND_CHARS);
    if (!kinds.has(kind)) kinds.set(kind, line);
  }
  const origins = Map.groupBy(kinds.values(), ({ source, dyno }) => (dyno === 'postgres' ? dyno : source));
  return [...origins.values()].flatMap((some) => some.slice(0, KINDS_PER_SOURCE_MAX));
}
