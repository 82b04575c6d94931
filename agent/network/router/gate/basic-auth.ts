import type { BasicLogin } from '../../../../src/ledger/traffic/rule-types.ts';
import { withIdentity } from '../../../../src/network/routing/gate/identity.ts';
import { valueOf } from '../../../../src/network/routing/http1/http-syntax.ts';
import type { RouteApp } from '../../../../src/network/routing/table.ts';
import { eventTime } from '../io/event-time.ts';
import type { PasswordVerdict } from './passwords.ts';
import { denial, headersOf, type Arrival, type Verdict } from './verdict.ts';

/** RFC 7617. The app gets the user's name in `Remote-User`, and never the password. */
export function checkBasicAuth(
  { core, head, client }: Arrival,
  { app, name }: RouteApp,
  login: BasicLogin,
): Verdict | Promise<Verdict> {
  const challenge = { 'WWW-Authenticate': `Basic realm="${name}", charset="UTF-8"` };
  const encoded = /^basic +([a-z\d+/]+=*)$/i.exec(valueOf(head.headers, 'authorization') ?? '')?.[1];
  const sent = Buffer.from(encoded ?? '', 'base64');
  const colon = sent.indexOf(':');
  if (colon === -1) return denial(app, 401, 'login required', challenge);
  const user = sent.toString('latin1', 0, colon);
  const hash = login.users.find((each) => each.name === user)?.hash ?? null;
  const conclude = (verdict: PasswordVerdict): Verdict => {
    if (verdict === 'wrong') return denial(app, 401, 'wrong user or password', challenge);
    if (verdict === 'too-many') return denial(app, 429, 'too many wrong passwords', { 'Retry-After': '3' });
    return {
      tag: 'pass',
      app,
      head: withIdentity(head, login, headersOf({ 'Remote-User': user })),
      cookies: [],
    };
  };
  const verdict = core.passwords.check(
    sent.subarray(colon + 1),
    hash,
    `${app} ${client.client}`,
    eventTime(),
  );
  return typeof verdict === 'string' ? conclude(verdict) : verdict.then(conclude);
}
