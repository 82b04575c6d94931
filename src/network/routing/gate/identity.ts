import type { Login } from '../../../ledger/traffic/rule-types.ts';
import type { HeaderLine } from '../http1/header-lines.ts';
import { foldedName } from '../http1/header-role.ts';
import type { Header } from '../http1/http-syntax.ts';
import type { RequestHead } from '../http1/request-head.ts';

/** Authelia's and Authentik's. */
const USUAL = /^(?:remote-(?:user|groups|email|name)$|x-authentik-)/;
/** Some frameworks route by these instead of the path that the login has seen. */
const PATH_HEADERS: ReadonlySet<string> = new Set(['x-original-url', 'x-rewrite-url']);

/** Whether an app behind this login trusts the header to name the user. */
export function isIdentity(login: Login, key: string): boolean {
  const name = foldedName(key);
  return USUAL.test(name) || (login.tag === 'forward' && login.headers.includes(name));
}

/**
 * Replaces the identity headers of a client's request.
 * @param identity the headers from the login, or null on an exempt path, where the app may check `Authorization` itself
 */
export function withIdentity(
  head: RequestHead,
  login: Login,
  identity: readonly Header[] | null,
): RequestHead {
  const isKept = ({ key }: Header): boolean => {
    if (key === 'authorization')
      return identity === null || (login.tag !== 'basic' && !isIdentity(login, key));
    return !isIdentity(login, key) && !PATH_HEADERS.has(foldedName(key));
  };
  // An essential header stays even if the client lists it in `Connection`.
  const added = (identity ?? []).map(({ name, key, value }): HeaderLine => ({
    name,
    key,
    value,
    role: 'essential',
    start: 0,
    end: 0,
    isTidy: false,
  }));
  return { ...head, headers: [...head.headers.filter(isKept), ...added] };
}

/** Removes the credentials of this login's users. A browser sends them to every path of the domain. */
export function withoutPassword(head: RequestHead, login: Login | null): RequestHead {
  if (login?.tag !== 'basic') return head;
  const isKept = ({ key, value }: Header): boolean => {
    if (key !== 'authorization' || !/^basic /i.test(value)) return true;
    const sent = Buffer.from(value.slice('basic '.length), 'base64').toString('latin1');
    return !login.users.some(({ name }) => sent.startsWith(`${name}:`));
  };
  return { ...head, headers: head.headers.filter(isKept) };
}
