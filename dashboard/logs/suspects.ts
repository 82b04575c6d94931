import type { LogLineResource, LogSearchParams } from '../../src/api/monitoring/log-search.ts';

/** Separate searches, so that the router's many errors cannot crowd out the app's one. */
export const SUSPECT_WORDS: readonly Pick<LogSearchParams, 'source' | 'grep'>[] = [
  { source: 'app', grep: 'error' },
  { source: 'app', grep: 'exception' },
  { source: 'app', grep: 'fatal' },
  { source: 'app', grep: 'panic' },
  { source: 'app', grep: 'still waiting for' },
  { source: 'heroku', grep: 'error R' },
  { source: 'heroku', grep: 'at=error' },
];

const KINDS_PER_SOURCE_MAX = 4;
const KIND_CHARS = 48;

/** The first line of each kind. Lines are of one kind if they begin alike, apart from their numbers and ids. */
export function firstOfEachKind(lines: readonly LogLineResource[]): readonly LogLineResource[] {
  const kinds = new Map<string, LogLineResource>();
  for (const line of lines) {
    const kind = line.text.replace(/[\w-]+/g, (word) => (/\d/.test(word) ? '0' : word)).slice(0, KIND_CHARS);
    if (!kinds.has(kind)) kinds.set(kind, line);
  }
  return ['app', 'heroku'].flatMap((source) =>
    [...kinds.values()].filter((line) => line.source === source).slice(0, KINDS_PER_SOURCE_MAX),
  );
}
