/* When the makers of languages and programs stop fixing a version. The months are from https://endoflife.date. */

/** The day of the last change to this file. It has passed, even if a host's clock says otherwise. */
export const KNOWN_PAST = Date.UTC(2027, 0, 2);

/** A year, and a month from 1. A month beyond 12 carries over. */
type Month = readonly [year: number, month: number];
type Schedule = (major: number, minor: number) => Month | undefined;

const JAVA_LTS: Readonly<Record<number, Month>> = {
  8: [2030, 12],
  11: [2027, 10],
  17: [2027, 10],
  21: [2029, 12],
};
const MYSQL_LTS: Readonly<Record<string, Month>> = { '8.0': [2026, 4], '8.4': [2032, 4], '9.7': [2034, 4] };
const MARIADB_LTS: Readonly<Record<string, Month>> = {
  '10.5': [2025, 6],
  '10.6': [2026, 7],
  '10.11': [2028, 2],
  '11.4': [2029, 5],
  '11.8': [2028, 6],
  '12.3': [2029, 6],
};

/**
 * Most makers release at a fixed pace, so these rules also estimate versions that did not exist yet. For versions that
 * ended long ago, they can be some months off. Docker's official images go by their repository.
 */
const SCHEDULES: Readonly<Record<string, Schedule>> = {
  // After 26, every version gets long-term support. One a year is the slowest likely pace.
  'Node.js': (major) =>
    major > 26 ? [2003 + major, 4] : major % 2 === 0 ? [2016 + major / 2, 4] : [2013 + (major + 1) / 2, 5],
  Python: (major, minor) => (major > 3 ? undefined : [2016 + (major === 3 ? minor : 0), 10]),
  Ruby: (major, minor) =>
    major > 4 ? undefined : [(major === 4 ? 2029 : major === 3 ? 2024 : 2016) + minor, 3],
  Go: (major, minor) => (major === 1 ? [2026, 2 + 6 * (minor - 24)] : undefined),
  Java: (major) =>
    JAVA_LTS[major] ??
    (major >= 25 && major % 4 === 1 ? [2031 + (major - 25) / 2, 9] : [2026, 9 + 6 * (major - 26)]),
  // The end of long-term support.
  Debian: (major) => [2004 + 2 * major, 6],
  'library/postgres': (major) => [2012 + major, 11],
  'library/nextcloud': (major) => [2027, 6 + 4 * (major - 34)],
  // All other versions before the newest long-term one had ended by these months. A tag such as `8` means a long-term one.
  'library/mysql': (major, minor) =>
    MYSQL_LTS[`${major}.${minor}`] ?? (major < 8 || major * 100 + minor < 907 ? [2026, 4] : undefined),
  'library/mariadb': (major, minor) =>
    MARIADB_LTS[`${major}.${minor}`] ?? (major < 10 || major * 100 + minor < 1203 ? [2026, 5] : undefined),
};

/**
 * False if the product or the version is unknown.
 * @param version begins with its numbers, as `3.9.2` and `34-apache` do
 * @param now wall ms
 */
export function hasEnded(product: string, version: string, now: number): boolean {
  const [, major, minor] = /^(\d+)(?:\.(\d+))?/.exec(version) ?? [];
  if (major === undefined || !Object.hasOwn(SCHEDULES, product)) return false;
  const last = SCHEDULES[product]?.(Number(major), Number(minor));
  // Date.UTC counts months from 0, so this is the start of the next one.
  return last !== undefined && now >= Date.UTC(...last);
}
