import { KeptLinks } from '../../../../outside/kept-links.ts';
import { readAtMost, send } from '../../../../outside/send.ts';
import { Counter } from '../../../lib/counter.ts';
import type { Answer, Question } from './verdict.ts';

/** Each open question holds a connection. */
const OPEN_PER_SERVER_MAX = 512;

const open = new Counter<string>();
/** A kept connection is not checked again, so the connections are dropped when the allowed networks change. */
let kept = { allowed: '', links: new KeptLinks() };

/** Sends a GET to an auth server outside the cluster. A private address must be in `allowed`. */
export async function askUrl(url: URL, allowed: readonly string[], question: Question): Promise<Answer> {
  if (open.get(url.origin) >= OPEN_PER_SERVER_MAX) throw new Error('too many requests are waiting for it');
  if (kept.allowed !== allowed.join()) {
    kept.links[Symbol.dispose]();
    kept = { allowed: allowed.join(), links: new KeptLinks() };
  }
  const { links } = kept;
  const options = { rules: { allowed }, signal: question.signal, headers: fieldsOf(question) };
  const isReused = links.idle(url.origin) !== null;
  open.add(url.origin);
  try {
    const { status, body: response } = await send(url, { ...options, kept: links }).catch(
      (error: unknown) => {
        // The server may have just closed the kept connection.
        if (isReused) return send(url, options);
        throw error;
      },
    );
    const body = await readAtMost(response, question.bytesMax);
    if (body === null) throw new Error('its response is too large');
    const headers = Object.entries(response.headersDistinct).flatMap(([key, values = []]) =>
      values.map((value) => ({ name: key.replace(/\b[a-z]/g, (first) => first.toUpperCase()), key, value })),
    );
    return { status, headers, body: body.toString('latin1') };
  } finally {
    open.remove(url.origin);
  }
}

function fieldsOf({ headers, client }: Question): Record<string, string | string[]> {
  const byName = Map.groupBy(headers, ({ key }) => key);
  return {
    ...Object.fromEntries([...byName].map(([key, lines]) => [key, lines.map(({ value }) => value)])),
    'X-Forwarded-For': client.forwardedFor,
    'X-Real-IP': client.forwardedFor,
    'X-Forwarded-Proto': client.protocol,
    'X-Forwarded-Port': String(client.port),
    'X-Forwarded-Host': client.host,
  };
}
