/* A channel begins with one line of JSON in each direction, like a request to a peer. */
import { addAbortSignal, type Duplex } from 'node:stream';
import { z } from 'zod';
import { foreignText } from '../../../src/api/sites/base-part.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { LinkAnswer, LinkService } from '../../../src/interfaces/site-links.ts';
import type { SiteLink } from '../../../src/ledger/sites/site-types.ts';
import { readHead } from '../../lib/peer-service/read-head.ts';
import { formatReply, parseReply } from '../../lib/peer-service/reply-line.ts';
import { sendJson } from '../../lib/processes/json-lines.ts';
import { closeSignal } from '../../lib/waiting/close-signal.ts';
import type { Connection } from '../../../outside/channels/connection.ts';
import type { Opened, Served } from './site-links.ts';

/** The largest order takes this long at 25 kbit/s. */
export const REQUEST_MS = 5 * 60_000;
/** The caller's signal usually ends the wait much sooner. */
const REPLY_MS = 60 * 60_000;
const LINGER_MS = 60_000;
/** Many requests can be unfinished at once. Only a site for apps, which trusts its office, takes larger ones. */
const REQUEST_BYTES_MAX = 64 * 1024;

const head = z.object({ service: foreignText(100), request: z.unknown().optional() });
const errorText = foreignText(1_000);

export async function sendRequest<Request, Reply>(
  channel: Duplex,
  service: LinkService<Request, Reply>,
  request: Request,
  signal: AbortSignal,
): Promise<Opened<Reply>> {
  try {
    // A derived signal, because Node warns about many listeners on one.
    sendJson(addAbortSignal(AbortSignal.any([signal]), channel), { service: service.name, request });
    const outcome = parseReply('wrapped', await readHead(channel, REPLY_MS));
    if ('value' in outcome) return { reply: service.reply.parse(outcome.value), channel };
    const { code, message, hint, resource } = outcome.error;
    throw new PlatformError(code, errorText.parse(message), {
      hint: errorText.safeParse(hint).data,
      resource: errorText.safeParse(resource).data,
    });
  } catch (cause) {
    channel.destroy();
    if (cause instanceof PlatformError) throw cause;
    const did = cause instanceof z.ZodError ? 'sent an invalid answer to' : 'did not answer';
    throw new PlatformError('unavailable', `The ${service.answeredBy} ${did} "${service.name}"`, {
      hint: 'See `kith sites`',
      cause,
    });
  }
}

export async function askOver<Request, Reply>(
  connection: Connection,
  service: LinkService<Request, Reply>,
  request: Request,
  withinMs: number = REQUEST_MS,
): Promise<Reply> {
  const channel = connection.open();
  using _ = setTimeout(() => channel.destroy(), withinMs);
  const { reply } = await sendRequest(channel, service, request, connection.closed);
  channel.destroy();
  return reply;
}

export function answering<Request, Reply>(
  service: LinkService<Request, Reply>,
  answer: (request: Request) => Reply | Promise<Reply>,
): Served {
  return { service, answer: async (request) => ({ reply: await answer(request) }) };
}

/** Rejects only with unexpected errors, whose text the other cluster does not get. */
export async function answerRequest(
  channel: Duplex,
  link: SiteLink,
  find: (name: string) => Served | undefined,
): Promise<void> {
  const signal = closeSignal(channel);
  let answer: LinkAnswer<unknown> | null = null;
  try {
    const bytesMax = link.side === 'site' && link.purpose === 'apps' ? undefined : REQUEST_BYTES_MAX;
    const asked = head.safeParse(await readHead(channel, REQUEST_MS, bytesMax).catch(() => null)).data;
    if (asked === undefined) return void channel.destroy();
    answer = await dispatch(asked, find(asked.service), link, signal);
    channel.write(formatReply('wrapped', { value: answer.reply }));
    await answer.stream?.(channel);
  } catch (error) {
    if (channel.destroyed) return;
    const known = error instanceof PlatformError ? error.toRecord() : null;
    const unknown = {
      code: 'internal',
      message: `The ${link.side} failed to answer`,
      hint: 'See its log',
    } as const;
    // After the reply, only a reset keeps the caller from mistaking a partial stream for a whole one.
    if (answer === null) channel.write(formatReply('wrapped', { error: known ?? unknown }));
    else channel.destroy();
    if (known === null) throw error;
  } finally {
    finish(channel);
  }
}

function dispatch(
  asked: z.infer<typeof head>,
  served: Served | undefined,
  link: SiteLink,
  signal: AbortSignal,
): Promise<LinkAnswer<unknown>> {
  const hint = 'Compare the versions of Kith in both clusters';
  if (served?.service.answeredBy !== link.side || !served.service.purposes.includes(link.purpose))
    throw new PlatformError(
      'forbidden',
      `The ${link.side} does not offer "${asked.service}" on a link for ${link.purpose}`,
    );
  const request = served.service.request.safeParse(asked.request);
  if (request.success) return served.answer(request.data as never, link, signal);
  throw new PlatformError(
    'bad_request',
    `The ${link.side} does not understand this request for "${asked.service}"`,
    { hint },
  );
}

/** Sends what is left, and then closes even if the other end never does. */
export function finish(stream: Duplex): void {
  stream.resume().end(() => {
    if (stream.destroyed) return;
    const timer = setTimeout(() => stream.destroy(), LINGER_MS).unref();
    stream.once('close', () => clearTimeout(timer));
  });
}
