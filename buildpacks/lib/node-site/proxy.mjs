// Proxies requests to an upstream server.
import http from 'node:http';
import https from 'node:https';
import { pipeline } from 'node:stream';

/** Hop-by-hop headers. https://www.rfc-editor.org/rfc/rfc9110#section-7.6.1 */
const OWN_OF_A_CONNECTION = [
  'connection',
  'expect',
  'keep-alive',
  'proxy-connection',
  'te',
  'trailer',
  'transfer-encoding',
  'upgrade',
];

/** @param {{ prefix: string, origin: string }} proxy an entry from static.json */
export function pass(request, response, { prefix, origin }) {
  if (origin.includes('${')) {
    console.error(`Cannot proxy ${prefix}: the origin "${origin}" in static.json uses an unset config var`);
    return response.writeHead(502, { 'content-type': 'text/plain' }).end('Bad gateway\n');
  }
  const base = new URL(origin);
  const path = base.pathname.replace(/\/$/, '');
  const rest = request.url.replace(/^\/+/, '/').slice(prefix.length).replace(/^\/+/, '');
  const headers = { ...request.headers, host: base.host };
  // A body of unknown length must also be forwarded in chunks.
  const isChunked = headers['transfer-encoding'] !== undefined;
  for (const name of OWN_OF_A_CONNECTION) delete headers[name];
  if (isChunked) headers['transfer-encoding'] = 'chunked';
  const outgoing = (base.protocol === 'https:' ? https : http).request(
    {
      protocol: base.protocol,
      hostname: base.hostname.replace(/^\[|\]$/g, ''),
      port: base.port,
      path: `${path}/${rest}`,
      method: request.method,
      headers,
    },
    (incoming) => {
      const passed = { ...incoming.headers };
      for (const name of OWN_OF_A_CONNECTION) delete passed[name];
      if (passed.location !== undefined) passed.location = ownLocation(passed.location, base, path, prefix);
      response.writeHead(incoming.statusCode, passed);
      // A stream's first event may come long after its head.
      if (passed['content-length'] === undefined) response.flushHeaders();
      pipeline(incoming, response, () => undefined);
    },
  );
  outgoing.on('error', (error) => {
    console.error(`No response from ${base.origin} for ${prefix}: ${error.message}`);
    if (response.headersSent) response.destroy();
    else response.writeHead(502, { 'content-type': 'text/plain' }).end('Bad gateway\n');
  });
  response.once('close', () => outgoing.destroy());
  return pipeline(request, outgoing, () => undefined);
}

/** Rewrites a redirect within the upstream server to the matching proxied path. */
function ownLocation(location, base, path, prefix) {
  let target;
  try {
    target = new URL(location);
  } catch {
    // A relative or malformed address is passed on unchanged.
    return location;
  }
  if (target.host !== base.host || !`${target.pathname}/`.startsWith(`${path}/`)) return location;
  const rest = target.pathname.slice(path.length).replace(/^\/+/, '');
  return `${prefix.replace(/\/$/, '')}/${rest}${target.search}${target.hash}`;
}
