/*
 * Many clients send only the password of REDIS_URL, and ignore its user and database number. The router completes
 * their first command from the password's label. It grants nothing: the client could send the same commands itself.
 * All texts here have one character per byte.
 */

import { parsePasswordLabel } from './password.ts';

export const OPENING_BYTES_MAX = 2_048;
/** HELLO 3 AUTH user password SETNAME name */
const WORDS_MAX = 7;

type Command = { readonly words: readonly string[]; readonly bytes: number };
type Undecided = 'partial' | 'other';

/**
 * Returns the replacement for a client's first bytes, or `other` if they must pass unchanged. The replacement begins
 * with an extra AUTH and SELECT, whose replies are one line each, unlike that of HELLO.
 */
export function completeLogin(opening: string): { readonly text: string } | Undecided {
  const head = opening.slice(0, OPENING_BYTES_MAX);
  const command = head.startsWith('*') ? parseArray(head) : parseInline(head);
  if (typeof command === 'string') return head.length < OPENING_BYTES_MAX ? command : 'other';

  const isAuth = /^auth$/i.test(command.words[0] ?? '');
  const words = isAuth && command.words.length === 2 ? command.words.toSpliced(1, 0, '') : command.words;
  const at = isAuth ? 1 : userIndexInHello(words);
  if (at === null) return 'other';
  const [user, password = ''] = words.slice(at);
  const label = parsePasswordLabel(password);
  if (label === null) return 'other';
  // `redis-cli -u redis://:PASSWORD@HOST` sends an empty user.
  const isUnnamed = user === '' || user === 'default';
  if (!isUnnamed && (user !== label.user || label.wasPlain)) return 'other';

  const commands = [
    ['AUTH', label.user, password],
    ['SELECT', String(label.database)],
    words.with(at, label.user),
  ];
  return { text: commands.map(writeCommand).join('') + opening.slice(command.bytes) };
}

/** Drops the two extra replies. `broken` if the client would be logged in but outside its database. */
export function dropExtraReplies(replies: string): { readonly text: string } | 'partial' | 'broken' {
  const found = /^([+-]).*\r\n([+-]).*\r\n/.exec(replies.slice(0, OPENING_BYTES_MAX));
  if (found === null) return replies.length < OPENING_BYTES_MAX ? 'partial' : 'broken';
  return found[1] === '+' && found[2] === '-' ? 'broken' : { text: replies.slice(found[0].length) };
}

function userIndexInHello(words: readonly string[]): number | null {
  const [name, , first, , second] = words.map((word) => word.toUpperCase());
  if (name !== 'HELLO') return null;
  if (first === 'AUTH') return 3;
  return first === 'SETNAME' && second === 'AUTH' ? 5 : null;
}

function parseArray(head: string): Command | Undecided {
  const count = parseLength(head, 0, '*');
  if (typeof count === 'string') return count;
  if (count.value > WORDS_MAX) return 'other';
  const words: string[] = [];
  let bytes = count.end;
  while (words.length < count.value) {
    const length = parseLength(head, bytes, '$');
    if (typeof length === 'string') return length;
    bytes = length.end + length.value + 2;
    if (bytes > head.length) return 'partial';
    if (!head.endsWith('\r\n', bytes)) return 'other';
    words.push(head.slice(length.end, bytes - 2));
  }
  return { words, bytes };
}

function parseLength(
  head: string,
  at: number,
  mark: string,
): { readonly value: number; readonly end: number } | Undecided {
  if (at === head.length) return 'partial';
  if (head[at] !== mark) return 'other';
  const rest = head.slice(at + 1);
  const found = /^(0|[1-9]\d{0,3})\r\n/.exec(rest);
  if (found === null) return /^\d{0,4}\r?$/.test(rest) ? 'partial' : 'other';
  return { value: Number(found[1]), end: at + 1 + found[0].length };
}

/** Lines with quotes pass unchanged. */
function parseInline(head: string): Command | Undecided {
  const mayBeLogin = ['AUTH ', 'HELLO '].some((name) =>
    name.startsWith(head.slice(0, name.length).toUpperCase()),
  );
  if (!mayBeLogin) return 'other';
  const line = head.slice(0, head.indexOf('\n') + 1);
  if (line === '') return 'partial';
  return /^[\w .:-]+\r?\n$/.test(line) ? { words: line.trim().split(/ +/), bytes: line.length } : 'other';
}

function writeCommand(words: readonly string[]): string {
  return `*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`;
}
