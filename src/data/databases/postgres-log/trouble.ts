import { isByKith, LOCK_MODE, type ServerLine } from './log-line.ts';
import { maskStatement } from './mask-statement.ts';

/** What happened to a session of an add-on. Apart from a masked statement, it has only numbers and fixed words. */
export type Trouble = { readonly database: string; readonly pid: number } & What;

type What =
  | { readonly tag: 'waits'; readonly lock: string; readonly holders: readonly number[] }
  | { readonly tag: 'waited'; readonly lock: string; readonly ms: number }
  | { readonly tag: 'deadlock'; readonly others: readonly number[]; readonly statement: string }
  | { readonly tag: 'slow'; readonly ms: number; readonly statement: string }
  | { readonly tag: 'timeout'; readonly of: 'lock' | 'statement' }
  | { readonly tag: 'refused'; readonly by: 'plan' | 'server' }
  /** Any other error. It ends a wait. */
  | { readonly tag: 'failed' };

/** A whole message. Both texts may have several lines, and may lack their ends. */
export type Message = ServerLine & { readonly detail: string; readonly isDoubtful: boolean };

const LOCK = new RegExp(
  String.raw`^process \d+ (still waiting for|acquired) (${LOCK_MODE}) on (\w+) .{1,120} after (\d{1,12})\.\d+ ms`,
);
const SLOW =
  /^duration: (\d{1,12})\.\d+ ms(?:  (?:statement|(?:parse|bind|execute(?: fetch from)?) [^:\n]+): (.*))?/s;
const LOCKED: ReadonlyMap<string, string> = new Map([
  ['relation', 'a table or index'],
  ['transaction', 'a row'],
  ['tuple', 'a row'],
  ['virtual', 'an older transaction'],
  ['advisory', 'an advisory key'],
]);
const PIDS_MAX = 5;

/** Whether an add-on's login has caused the line, in its own database. */
export function isOfAddon(line: ServerLine): boolean {
  return /^(kith_[\da-f]{32})_[ab]$/.exec(line.user)?.[1] === line.database && !isByKith(line);
}

export function troubleOf(message: Message): Trouble | null {
  const what = message.level === 'LOG' ? logged(message) : failed(message);
  return what && { ...what, database: message.database, pid: message.pid };
}

/** PostgreSQL gives these messages no code, so only their wording tells them apart. */
function logged({ state, text, detail, isDoubtful }: Message): What | null {
  if (state !== '00000') return null;
  const [, ms, sql = ''] = SLOW.exec(text) ?? [];
  if (ms !== undefined)
    return {
      tag: 'slow',
      ms: Number(ms),
      statement: isDoubtful ? '' : maskStatement(sql, { hasSucceeded: true }),
    };
  const [, verb, mode, object = '', waitedMs] = LOCK.exec(text) ?? [];
  if (verb === undefined) return null;
  const lock = `${mode} on ${LOCKED.get(object) ?? 'an object'}`;
  if (verb === 'acquired') return { tag: 'waited', lock, ms: Number(waitedMs) };
  return {
    tag: 'waits',
    lock,
    holders: pidsIn(/^Process(?:es)? holding the lock: [\d, ]+/.exec(detail)?.[0]),
  };
}

function failed({ pid, state, text, detail, isDoubtful }: Message): What {
  if (state === '53300') return { tag: 'refused', by: text.includes('for role "') ? 'plan' : 'server' };
  if (text.startsWith('canceling statement due to lock timeout')) return { tag: 'timeout', of: 'lock' };
  if (text.startsWith('canceling statement due to statement timeout'))
    return { tag: 'timeout', of: 'statement' };
  if (state !== '40P01') return { tag: 'failed' };
  // The session's own statement comes first. What looks like the start of the next one may be inside a string.
  const [cycle = '', sql = ''] = detail.split(/\nProcess \d+: /, 2);
  const others = pidsIn(cycle.match(/^Process \d+/gm)?.join()).filter((other) => other !== pid);
  return { tag: 'deadlock', others, statement: isDoubtful ? '' : maskStatement(sql) };
}

function pidsIn(text: string = ''): readonly number[] {
  return (text.match(/\d{1,10}/g) ?? []).slice(0, PIDS_MAX).map(Number);
}
