/* The version of a server's data is PostgreSQL's major version, or the number in the header of Redis's files. */
import type { Engine } from '../../ledger/volumes/roles-types.ts';
import { DEFAULT_STACK, NEWEST_STACK } from '../../stacks.ts';

/** Valkey 9 began its own series of numbers here. It reads Redis's files only up to version 11. */
const VALKEY_FIRST = 80;
const SHARED_LAST = 11;

const OF_STACKS: Readonly<Record<string, Readonly<Record<Engine, number>>>> = {
  [DEFAULT_STACK.name]: { postgresql: 15, redis: 10 },
  [NEWEST_STACK.name]: { postgresql: 17, redis: 12 },
};

export function versionsOfStack(engine: Engine, stack: string): readonly number[] {
  return [OF_STACKS[stack]?.[engine] ?? []].flat();
}

/** The version of the data that a server writes, from its answer to `--version`. Null for one that is too new to know. */
export function versionOfProgram(engine: Engine, answer: string): number | null {
  const [, major, minor = '0'] = /(\d+)(?:\.(\d+))?/.exec(answer) ?? [];
  if (major === undefined) return null;
  if (engine === 'postgresql') return Number(major);
  const release = Number(major) * 100 + Number(minor);
  if (!answer.startsWith('Redis')) return release < 900 ? SHARED_LAST : release === 900 ? VALKEY_FIRST : null;
  if (release < 702) return release < 700 ? 9 : 10;
  return release < 704 ? SHARED_LAST : release <= 802 ? 12 : null;
}

/** Why a host's programs cannot read the data. Null also if either side is unknown. */
export function versionObstacle(
  engine: Engine,
  data: number | null,
  installed: readonly number[],
): string | null {
  if (data === null || installed.length === 0) return null;
  if (engine === 'postgresql')
    return installed.includes(data)
      ? null
      : `has PostgreSQL ${installed.join(' and ')}, while the data needs ${data}`;
  const reads = (own: number): boolean =>
    data <= own && (own < VALKEY_FIRST || data <= SHARED_LAST || data >= VALKEY_FIRST);
  return installed.some(reads)
    ? null
    : `has a Redis that cannot read the data's files, which have version ${data}`;
}
