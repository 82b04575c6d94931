/*
 * Every HTTP request to a server outside the cluster goes through `send`, from the agent and from the CLI.
 *
 * 1. outside/resolve-outside.ts resolves the hostname and applies the address rules (src/lib/outside/url-rules.ts), so that
 *    users cannot make the agent reach its own host or a private network.
 * 2. src/lib/outside/plan-routes.ts chooses between a proxy and a direct connection.
 * 3. outside/open-link.ts connects, and checks the certificate against outside/trusted-context.ts.
 *
 * outside/get-url.ts adds redirects. Protocols other than HTTP use outside/dial.ts. For git, see
 * agent/deploys/lib/git-address.ts.
 */
import { readFileSync } from 'node:fs';
import { request, type IncomingMessage, type OutgoingHttpHeaders } from 'node:http';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { timedOut } from './dial.ts';
import { lineOf, type KeptLinks, type Line } from './kept-links.ts';
import { loginHeader, openLink, type LinkOptions } from './open-link.ts';

export type SendOptions = LinkOptions & {
  /** The default is GET. */
  readonly method?: string;
  readonly headers?: OutgoingHttpHeaders;
  readonly body?: string | Buffer | undefined;
  /** Fails the request or its response after this much silence. */
  readonly idleMs?: number;
  readonly kept?: KeptLinks;
};

/** The caller must read the body to its end, or destroy it. */
export type Answer = { readonly status: number; readonly body: IncomingMessage };

const IDLE_MS = 300_000;
/** What proxies answer when they will not or cannot reach a server. */
const PROXY_REFUSALS = new Set([403, 405, 407, 502, 503, 504]);
/** After these, the server may have acted on the request. */
const UNSURE = new Set([502, 504]);
const { version } = JSON.parse(readFileSync(join(import.meta.dirname, '..', 'package.json'), 'utf8')) as {
  readonly version: string;
};

/**
 * Sends one request, and resolves with a response of any status. It follows no redirect. A login in the URL is sent as
 * Basic authentication. The signal also ends the response.
 * @throws PlatformError if the address is not allowed; network errors and the signal's reason pass through
 */
export async function send(url: URL, options: SendOptions): Promise<Answer> {
  const line = options.kept?.idle(url.origin) ?? (await openLine(url, options));
  const answer = await exchange(line, url, options);
  if (line.route.via !== 'forward' || !PROXY_REFUSALS.has(answer.status)) return answer;
  if (options.method === 'POST' && UNSURE.has(answer.status)) return answer;
  // The status may be the proxy's or the server's. It stands unless the server can be asked directly.
  answer.body.on('error', () => {});
  const direct = await openLine(url, { ...options, env: {} }).catch(() => null);
  if (direct === null) return answer;
  answer.body.destroy();
  return await exchange(direct, url, options);
}

/** Reads a whole body. Returns null, and stops reading, if it has more than `bytesMax`. */
export async function readAtMost(body: AsyncIterable<Buffer>, bytesMax: number): Promise<Buffer | null> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of body) {
    bytes += chunk.length;
    if (bytes > bytesMax) return null;
    chunks.push(chunk);
  }
  return Buffer.concat(chunks);
}

async function openLine(url: URL, options: SendOptions): Promise<Line> {
  const link = await openLink(url, options);
  return options.kept?.add(url.origin, link) ?? lineOf(link, false);
}

async function exchange({ agent, socket, route }: Line, url: URL, options: SendOptions): Promise<Answer> {
  const { method = 'GET', body, signal, idleMs = IDLE_MS } = options;
  const isForwarded = route.via === 'forward';
  const path = `${isForwarded ? url.origin : ''}${url.pathname}${url.search}`;
  const headers = {
    Host: url.host,
    'User-Agent': `kith/${version}`,
    ...loginHeader('Authorization', url),
    ...(isForwarded ? loginHeader('Proxy-Authorization', route.proxy) : {}),
    ...(body === undefined ? {} : { 'Content-Length': Buffer.byteLength(body) }),
    ...options.headers,
  };
  try {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const asked = request({ agent, method, path, headers, signal });
      let received: IncomingMessage | null = null;
      const onSilence = (): void => {
        // While data waits for a slow reader, the silence is not the server's.
        if (received !== null && (received.readableLength > 0 || received.complete))
          socket.setTimeout(idleMs);
        else (received ?? asked).destroy(timedOut());
      };
      asked.once('socket', (used: Socket) => used.setTimeout(idleMs).on('timeout', onSilence));
      asked.once('close', () => {
        socket.off('timeout', onSilence);
        // After status 101, Node closes the request without an error, and ignores the signal.
        if (received === null) reject(new Error('the connection closed without an HTTP response'));
      });
      asked.once('response', (found) => resolve((received = found)));
      asked.on('error', reject).end(body);
    });
    return { status: response.statusCode ?? 0, body: response };
  } catch (error) {
    socket.destroy();
    signal?.throwIfAborted();
    throw error;
  }
}
