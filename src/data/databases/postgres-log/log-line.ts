import { plainLine } from '../../../lib/text/plain-text.ts';
import { LOG_MARK } from './log-settings.ts';

/** The first line of a message, or of one of its fields such as DETAIL. `text` may hold values. */
export type ServerLine = {
  readonly pid: number;
  /** The SQLSTATE. */
  readonly state: string;
  readonly backend: string;
  /** These three are empty outside a client's session. */
  readonly user: string;
  readonly database: string;
  readonly application: string;
  readonly level: string;
  readonly text: string;
};

export const LOCK_MODE = '(?:Access|Row|ShareUpdate|ShareRow)?(?:Share|Exclusive)Lock';

/** PostgreSQL 16 and later cut an application's name first, and then write each byte outside ASCII as four. */
const MARKED = new RegExp(
  String.raw`^${LOG_MARK} (\d{1,10}) (\w{5}) ([\w -]{1,96}):(?:>(.{63}) (.{63}) (.{63,252}?) )?([A-Z]+):  (?:\2: )?(.*)$`,
  's',
);
const UNMARKED =
  /^(.{0,400}?)(DEBUG|INFO|NOTICE|WARNING|ERROR|LOG|FATAL|PANIC|DETAIL|HINT|QUERY|CONTEXT|STATEMENT):  (.*)$/s;
const FIELD = /^(?:DETAIL|HINT|QUERY|CONTEXT|STATEMENT|LOCATION|BACKTRACE)$/;
/** These never run an app's statements or functions, as parallel workers and autovacuum do. */
const SERVER_BACKEND =
  /^(?:postmaster|startup|checkpointer|archiver|background writer|wal(?:writer|receiver)|[a-z ]+ launcher)$/;
const HAS_STATEMENT = /^(?:\w{5}: )?(?:duration:|statement:|execute )/;

const NAME = String.raw`"[\w./-]{1,120}"`;
/** The starts of messages that hold no value. Any other may, and an app can raise any SQLSTATE with its own text. */
const HARMLESS = new RegExp(
  `^(?:${[
    String.raw`duration: [\d.]+ ms`,
    String.raw`process \d+ (?:still waiting for|acquired|detected deadlock while waiting for) ${LOCK_MODE}`,
    'deadlock detected|out of (?:shared )?memory|division by zero|syntax error|invalid input syntax',
    'current transaction is aborted|could not serialize access|permission denied',
    `unexpected EOF on (?:client|standby) connection|standby ${NAME} is now a synchronous standby`,
    'sorry, too many clients already|remaining connection slots are reserved|connection to client lost',
    `(?:too many connections|password authentication failed) for (?:role|database|user)(?: ${NAME})?`,
    '(?:canceling|terminating) (?:statement|connection|autovacuum|the wait)[a-z -]{0,80}',
    '(?:the )?database system is [a-z ]{1,40}|connection (?:received|authenticated|authorized)|disconnection',
    `could not [a-z]+ (?:blocks? [\\d.]+ in |to |from )?file ${NAME}(?:: [A-Za-z/ ]{1,40})?`,
    'could not (?:receive data from|send data to) client|could not accept SSL connection',
    'SSL error|(?:incomplete|invalid length of) startup packet|unsupported frontend protocol',
    String.raw`invalid page in block \d+ of relation "?[\w/]+"?|page verification failed`,
    String.raw`server process \(PID \d+\) was terminated by signal \d+`,
    `(?:relation|role|database) ${NAME} (?:does not exist|already exists|is not permitted to log in)`,
    `(?:duplicate key value violates unique constraint|could not create unique index) ${NAME}`,
    `automatic (?:vacuum|analyze) of table ${NAME}|database ${NAME} must be vacuumed`,
    String.raw`the rebuild needs \d+ MiB of free disk space`,
    String.raw`The server is full: closing a connection of kith_[\da-f]{32}`,
  ].join('|')})`,
);

/** Null unless the line has Kith's prefix. */
export function parseServerLine(line: string): ServerLine | null {
  const match = MARKED.exec(line);
  if (match === null) return null;
  const [, pid, state = '', backend = '', , , , level = '', text = ''] = match;
  const [user = '', database = '', application = ''] = [4, 5, 6].map((group) => match[group]?.trimEnd());
  return { pid: Number(pid), state, backend, user, database, application, level, text };
}

/** Dumps, restores and checks. An app that takes one of these names only hides its own lines. */
export function isByKith({ user, application }: ServerLine): boolean {
  return isAdmin(user) || /^(?:pg_dump|pg_restore|kith(?: restore \w+)?)$/.test(application);
}

/** What the server's own log shows of a line. It never has a statement. */
export function forServerLog(line: ServerLine): string | null {
  const { state, backend, user, database, level, text } = line;
  if (isByKith(line) && /^(?:duration:|process \d+|Process(?:es)? holding) /.test(text)) return null;
  // This is the statement of a process that has crashed, in any language.
  if (backend === 'postmaster' && state === '00000' && level === 'DETAIL') return null;
  const isUpkeep = isAdmin(user) && (database === 'postgres' || backend === 'walsender');
  const isServers =
    SERVER_BACKEND.test(backend) || (isUpkeep && /^(?:0[01]|5|XX)/.test(state) && !FIELD.test(level));
  const session = [user, database].map((name) => (/^\w+$/.test(name) ? name : '[unknown]')).join('@');
  return shown(user === '' ? '' : `${session} `, line, isServers);
}

/** The same for the scripts' output, and for a server that has another prefix. */
export function unmarkedForServerLog(line: string): string | null {
  const [, prefix = '', level, text = ''] = UNMARKED.exec(line) ?? [];
  if (level === undefined) return /^LINE \d+: /.test(line) ? null : line;
  const isServers = !prefix.includes('@') && /^(?:LOG|FATAL|PANIC)$/.test(level);
  return shown(plainLine(prefix, Infinity).replace(/.$/, '$& '), { level, text, state: '00000' }, isServers);
}

function shown(
  prefix: string,
  { level, text, state }: Pick<ServerLine, 'level' | 'text' | 'state'>,
  isServers: boolean,
): string | null {
  if (isServers && !HAS_STATEMENT.test(text)) return `${prefix}${level}:  ${text}`;
  if (FIELD.test(level)) return null;
  const start = HARMLESS.exec(text)?.[0] ?? 'a message that may hold values is left out';
  return `${prefix}${level}:  ${start}${start === text || state === '00000' ? '' : ` (SQLSTATE ${state})`}`;
}

function isAdmin(user: string): boolean {
  return user === 'kith' || user === 'kith_replication';
}
