import { gunzipSync } from 'node:zlib';
import { getUrl } from '../../../outside/get-url.ts';
import { readAtMost } from '../../../outside/send.ts';
import type { UrlRules } from '../../../src/lib/outside/url-rules.ts';
import { withBase, type CustomPage } from '../../../src/network/routing/custom-pages.ts';

const PAGE_BYTES_MAX = 512 * 1024;
const FETCH_MS = 10_000;
const CONTENT_TYPE = /^[\w.+-]{1,50}\/[\w.+-]{1,100}(\s*;[ -~]{0,100})?$/;

/** Downloads a maintenance or error page. Errors never quote the URL, which may hold a secret. */
export async function fetchPage(text: string, rules: UrlRules, closing: AbortSignal): Promise<CustomPage> {
  // On Heroku the page is shown in a frame, so its URL may lack a scheme.
  const url = URL.parse(text.startsWith('//') ? `https:${text}` : text);
  if (url === null || !/^https?:$/.test(url.protocol))
    throw new Error('The value is not an http:// or https:// URL');
  const timeout = AbortSignal.timeout(FETCH_MS);
  try {
    return await download(url, rules, AbortSignal.any([closing, timeout]));
  } catch (error) {
    throw timeout.aborted ? new Error(`The download took more than ${FETCH_MS / 1_000} seconds`) : error;
  }
}

async function download(from: URL, rules: UrlRules, signal: AbortSignal): Promise<CustomPage> {
  const { url, status, body } = await getUrl(from.href, { rules, signal });
  try {
    if (status !== 200) throw new Error(`The server responded with status ${status}`);
    const { 'content-type': declared = '', 'content-encoding': encoding = 'identity' } = body.headers;
    const type = CONTENT_TYPE.test(declared) && !declared.endsWith('/octet-stream') ? declared : 'text/html';
    const page = decode(await readPage(body), encoding).toString('latin1');
    return { type, body: /^text\/html/i.test(type) ? withBase(page, url) : page };
  } finally {
    body.destroy();
  }
}

async function readPage(body: AsyncIterable<Buffer>): Promise<Buffer> {
  const bytes = await readAtMost(body, PAGE_BYTES_MAX);
  if (bytes === null) throw new Error(`The page is larger than ${PAGE_BYTES_MAX / 1024} KiB`);
  return bytes;
}

/** Object stores send a file that was uploaded compressed as it is. */
function decode(bytes: Buffer, encoding: string): Buffer {
  if (encoding === 'gzip') return gunzipSync(bytes, { maxOutputLength: PAGE_BYTES_MAX });
  if (encoding !== 'identity')
    throw new Error(`Its Content-Encoding "${encoding}" is not supported. Use gzip or none`);
  return bytes;
}
