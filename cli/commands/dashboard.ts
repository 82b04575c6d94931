import { isLoopback } from '../../src/place.ts';
import type { Endpoint } from '../lib/api/endpoint.ts';
import { shortToken } from '../lib/api/short-token.ts';
import { defineCommand } from '../lib/line/command.ts';
import type { World } from '../lib/line/world.ts';
import { secureLink, warningLines } from '../lib/network/secure-link.ts';
import { tunnelLines, tunnelTo } from '../lib/network/tunnel.ts';
import { PRINT_FLAG, showUrl } from '../lib/open-browser.ts';
import { unchecked } from '../lib/api/unchecked.ts';

export default defineCommand({
  flags: PRINT_FLAG,
  details:
    "The link signs you in with your token. It works once, within five minutes. Over SSH to a host, or through its agent's socket, the link has the host's network address and a new token that expires after 12 hours. A login with TLS also gets such a token. Except on loopback, the link uses HTTPS, and comes with a fingerprint to compare. On a rented server, the link goes through an SSH tunnel, whose command is printed too.",
  async run(context) {
    const { api, endpoint, screen, flags, world } = context;
    const self = await api.get('/kith/peers/~');
    const own = endpoint.kind === 'http' ? endpoint.token : null;
    // The browser does not know a pinned CA, so it does not get the login's token.
    const isPinned = endpoint.kind === 'http' && endpoint.ca !== undefined;
    const token = isPinned || sharedBase(endpoint, world.env) === null ? await shortToken(api, own) : own;
    const { path, expires_at } = await api.post('/kith/sign-ins', { token: unchecked(token) });
    // Only the peer that responded knows the link, and after a failover it is not the configured one.
    const base = sharedBase(await api.endpoint(), world.env);
    const tunnel = base === null ? tunnelTo(await api.get('/kith/cluster'), self, world.env) : null;
    const url = new URL(path, base ?? tunnel?.base ?? `http://${self.addresses.api}`).href;
    const https = await secureLink(api, url, base === null ? 'this-host' : isPinned ? 'pinned' : 'unknown');
    if (screen.isJson)
      return screen.json({ url: https?.url ?? url, expires_at, https, ...(tunnel && { tunnel }) });
    if (tunnel !== null) for (const line of tunnelLines(tunnel)) screen.note(line);
    await showUrl(context, https?.url ?? url, flags.print);
    if (https !== null) for (const line of warningLines(https)) screen.note(line);
  },
});

/** The CLI's API address, if the browser can use it too. Over SSH, the browser has another loopback. */
function sharedBase(endpoint: Endpoint, env: World['env']): string | null {
  if (endpoint.kind !== 'http') return null;
  const { protocol, hostname } = new URL(endpoint.base);
  const isOverSsh = (env['SSH_CONNECTION'] ?? '') !== '';
  return isOverSsh && protocol === 'http:' && isLoopback(hostname) ? null : endpoint.base;
}
