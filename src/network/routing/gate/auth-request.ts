/*
 * Forward auth, as Traefik and Caddy do it: the auth server gets a GET with the client's headers and no body.
 * https://www.authelia.com/reference/guides/proxy-authorization/
 */
import type { ForwardLogin } from '../../../ledger/traffic/rule-types.ts';
import type { ClientStory } from '../client-story.ts';
import { foldedName } from '../http1/header-role.ts';
import type { Header } from '../http1/http-syntax.ts';
import type { RequestHead } from '../http1/request-head.ts';
import { isIdentity } from './identity.ts';

/** Authentik's callback and logout are at this path of every app that it guards. */
export const OUTPOST_PATH = '/outpost.goauthentik.io';

/** The client must not describe another request than its own. The others concern a body or the app's response. */
const WITHHELD = /^(?:x-forwarded-|x-original-|if-|content-|sec-websocket-|(?:range|accept-encoding)$)/;

export function isAuthentik({ server }: ForwardLogin): boolean {
  return (server.tag === 'app' ? server.path : server.url).includes(`${OUTPOST_PATH}/`);
}

/** The headers for the auth server, except those that the router adds to every request. */
export function authHeaders(head: RequestHead, login: ForwardLogin, client: ClientStory): readonly Header[] {
  const passed = head.headers.filter(
    ({ key, role }) =>
      role === 'ordinary' &&
      !WITHHELD.test(foldedName(key)) &&
      (key === 'authorization' || !isIdentity(login, key)),
  );
  const added = {
    'X-Forwarded-Method': head.method,
    'X-Forwarded-Uri': head.target,
    'X-Original-Method': head.method,
    'X-Original-URL': `${client.protocol}://${client.host}${head.target}`,
  };
  return [
    ...passed,
    ...Object.entries(added).map(([name, value]) => ({ name, key: name.toLowerCase(), value })),
  ];
}
