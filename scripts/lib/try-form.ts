import { once } from 'node:events';
import http, { type IncomingMessage, type OutgoingHttpHeaders } from 'node:http';
import https from 'node:https';
import { text } from 'node:stream/consumers';

/** The cluster domain of `npm run apps`, which gives each app a certificate. */
export const FORM_DOMAIN = 'apps.test';
const ANSWER_MS = 40_000;

type Page = { readonly status: number; readonly body: string; readonly cookies: readonly string[] };

/**
 * Submits the form at `/form` as a browser without scripts does. Returns the first problem, or null.
 * @param host the app's hostname, with the port of a router on loopback
 */
export async function tryForm(host: string): Promise<string | null> {
  for (const scheme of ['http', 'https']) {
    const url = new URL(`${scheme}://${host}/form`);
    const page = await send(url, {});
    const own = await submit(url, page, url.origin, page.cookies);
    if (own.status !== 200 || !own.body.includes('Saved milk'))
      return `the form at ${url.href} returned ${own.status}: ${own.body.slice(0, 200)}`;
    // A browser keeps cookies out of another site's POST.
    const foreign = await submit(url, page, `${scheme}://other.test`, []);
    if (foreign.status < 400) return `${url.href} accepted a form from another site`;
  }
  return null;
}

async function submit(url: URL, page: Page, origin: string, cookies: readonly string[]): Promise<Page> {
  const fields = page.body.includes('multipart/form-data') ? new FormData() : new URLSearchParams();
  for (const [input] of page.body.matchAll(/<input\b[^>]*>/g))
    fields.append(attributeOf(input, 'name'), attributeOf(input, 'value'));
  const encoded = new Response(fields);
  const headers = {
    origin,
    referer: `${origin}/`,
    cookie: cookies.join('; '),
    'content-type': encoded.headers.get('content-type') ?? '',
  };
  return await send(url, headers, await encoded.text());
}

function attributeOf(tag: string, name: string): string {
  return new RegExp(` ${name}="([^"]*)"`).exec(tag)?.[1]?.replaceAll('&quot;', '"') ?? '';
}

async function send(url: URL, headers: OutgoingHttpHeaders, body?: string): Promise<Page> {
  const options = {
    hostname: '127.0.0.1',
    servername: url.hostname,
    // The certificate is from the temporary cluster's own root.
    rejectUnauthorized: false,
    method: body === undefined ? 'GET' : 'POST',
    headers: { host: url.host, accept: 'text/html', ...headers },
    agent: false,
    signal: AbortSignal.timeout(ANSWER_MS),
  };
  const call = (url.protocol === 'https:' ? https : http).request(url, options).end(body);
  const [response] = (await once(call, 'response')) as [IncomingMessage];
  const cookies = (response.headers['set-cookie'] ?? []).map((line) => line.replace(/;.*/, ''));
  return { status: response.statusCode ?? 0, body: await text(response), cookies };
}
