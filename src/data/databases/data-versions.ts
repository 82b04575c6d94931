/*
 * The version of a server's data is PostgreSQL's major version, the number in the header of Redis's files, or MariaDB's
 * series, as 1011 for 10.11.
 */
import type { DatabaseEngine } from '../../lib/databases/engines.ts';
import { DEFAULT_STACK, NEWEST_STACK } from '../../stacks.ts';

type Versioning = {
  readonly ofStacks: Readonly<Record<string, number>>;
  /** A glob for the file in the volume that begins with the version. */
  readonly header: string;
  readonly ofHeader: (text: string) => number | null;
  /** @param release 702 for 7.2 */
  readonly ofProgram: (release: number, answer: string) => number | null;
  readonly reads: (own: number, data: number) => boolean;
  readonly lack: (installed: readonly number[], data: number) => string;
};

/** Valkey 9 began its own series of numbers here. It reads Redis's files only up to version 11. */
const VALKEY_FIRST = 80;
const SHARED_LAST = 11;

const VERSIONING: Readonly<Record<DatabaseEngine, Versioning>> = {
  postgresql: {
    ofStacks: { [DEFAULT_STACK.name]: 15, [NEWEST_STACK.name]: 17 },
    header: 'postgresql/PG_VERSION',
    ofHeader: (text) => parseInt(text) || null,
    ofProgram: (release) => Math.floor(release / 100),
    reads: (own, data) => own === data,
    lack: (installed, data) => `has PostgreSQL ${installed.join(' and ')}, while the data needs ${data}`,
  },
  redis: {
    ofStacks: { [DEFAULT_STACK.name]: 10, [NEWEST_STACK.name]: 12 },
    header: 'redis/appendonlydir/*.base.rdb',
    ofHeader: (text) => parseInt(text.replace(/^(?:REDIS|VALKEY)/, '')) || null,
    ofProgram(release, answer) {
      if (!answer.startsWith('Redis'))
        return release < 900 ? SHARED_LAST : release === 900 ? VALKEY_FIRST : null;
      if (release < 702) return release < 700 ? 9 : 10;
      return release < 704 ? SHARED_LAST : release <= 802 ? 12 : null;
    },
    reads: (own, data) => data <= own && (own < VALKEY_FIRST || data <= SHARED_LAST || data >= VALKEY_FIRST),
    lack: (_, data) => `has a Redis that cannot read the data's files, which have version ${data}`,
  },
  mysql: {
    ofStacks: { [DEFAULT_STACK.name]: 1011, [NEWEST_STACK.name]: 1108 },
    header: 'mysql/kith-series',
    ofHeader: releaseIn,
    ofProgram: (release) => release,
    reads: (own, data) => data <= own,
    lack: (installed, data) =>
      `has MariaDB ${installed.map(seriesText).join(' and ')}, while the data needs ${seriesText(data)} or newer`,
  },
};

export function versionsOfStack(engine: DatabaseEngine, stack: string): readonly number[] {
  return [VERSIONING[engine].ofStacks[stack] ?? []].flat();
}

/** The version of the data that a server writes, from its answer to `--version`. Null for one that is too new to know. */
export function versionOfProgram(engine: DatabaseEngine, answer: string): number | null {
  const release = releaseIn(answer);
  return release === null ? null : VERSIONING[engine].ofProgram(release, answer);
}

export function versionHeader(engine: DatabaseEngine): Pick<Versioning, 'header' | 'ofHeader'> {
  return VERSIONING[engine];
}

/** Why a host's programs cannot read the data. Null also if either side is unknown. */
export function versionObstacle(
  engine: DatabaseEngine,
  data: number | null,
  installed: readonly number[],
): string | null {
  const { reads, lack } = VERSIONING[engine];
  if (data === null || installed.length === 0 || installed.some((own) => reads(own, data))) return null;
  return lack(installed, data);
}

function releaseIn(text: string): number | null {
  const [, major, minor = '0'] = /(\d+)(?:\.(\d+))?/.exec(text) ?? [];
  return major === undefined ? null : Number(major) * 100 + Number(minor);
}

function seriesText(release: number): string {
  return `${Math.floor(release / 100)}.${release % 100}`;
}
