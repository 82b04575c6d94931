import type { IncomingMessage } from 'node:http';
import { z } from 'zod';
import { dial } from '../../../outside/dial.ts';
import { openLink } from '../../../outside/open-link.ts';
import { readAtMost, send } from '../../../outside/send.ts';
import type { UrlRules } from '../../../src/lib/outside/url-rules.ts';
import type { HttpTarget, Target } from '../../../src/lib/names/channel-url.ts';
import type { Message } from '../../../src/monitoring/notifications/alarm.ts';
import { unlessLate } from '../../lib/waiting/unless-late.ts';

const DISCORD_URL =
  /^https:\/\/(?:\w+\.)?discord(?:app)?\.com\/api\/(?:v\d+\/)?webhooks\/\d+\/[\w-]+\/?(?:\?|$)/;
const DISCORD_LENGTH_MAX = 2_000;
/** Healthchecks.io says this with status 200 when it drops a request. https://healthchecks.io/docs/http_api/ */
const IGNORED_BEAT = /^OK \((not found|rate limited)\)/;
const ANSWER_BYTES_MAX = 1_024;
/** A receiver that is slow with its body has accepted the message by its status. */
const ANSWER_MS = 2_000;
/** Some services, such as Slack's API, report a failure in the JSON body even if the status is 200. */
const FAILED_ANSWER = z.union([
  z.object({ ok: z.literal(false) }),
  z.object({ success: z.literal(false) }),
  z.object({ errcode: z.number().refine((code) => code !== 0) }),
]);

/** A message, with the names of its cluster and of the peer that sends it. */
export type Letter = Message & { readonly cluster: string; readonly peer: string };

/** Makes one attempt. Rejects if nobody got the message. Resolves with a sentence that names refused recipients, or null. */
export async function deliver(
  target: Target,
  letter: Letter,
  rules: UrlRules,
  signal: AbortSignal,
): Promise<string | null> {
  if (target.kind === 'heartbeat') return await beat(new URL(target.url), rules, signal).then(() => null);
  const text = `${letter.text}\nSent by "${letter.peer}" of the cluster "${letter.cluster}"`.trim();
  if (target.kind === 'email') {
    const { sendMail } = await import('./send-mail.ts');
    return await sendMail(target, { ...letter, text }, rules, signal);
  }
  const { status, body } = await send(new URL(target.url), {
    rules,
    method: 'POST',
    headers: { 'Content-Type': 'application/json', 'Idempotency-Key': letter.id },
    body: JSON.stringify(bodyFor(target, { ...letter, text })),
    signal,
  });
  await acceptedAnswer('server', status, body);
  return null;
}

/** The text of a short answer. Rejects if its status or its JSON reports a failure. */
async function acceptedAnswer(who: string, status: number, body: IncomingMessage): Promise<string> {
  try {
    if (status < 200 || status >= 300) throw new Error(`The ${who} answered with status ${status}`);
    const reading = readAtMost(body, ANSWER_BYTES_MAX).catch(() => null);
    const answer = await unlessLate(reading, ANSWER_MS);
    const text = Buffer.isBuffer(answer) ? answer.toString() : '';
    if (saysFailure(text)) throw new Error(`The ${who} answered that it failed: ${text}`);
    return text;
  } finally {
    body.destroy();
  }
}

function saysFailure(text: string): boolean {
  try {
    return FAILED_ANSWER.safeParse(JSON.parse(text)).success;
  } catch {
    return false;
  }
}

/** Uses GET, because older versions of Uptime Kuma accept nothing else. */
async function beat(url: URL, rules: UrlRules, signal: AbortSignal): Promise<void> {
  const { status, body } = await send(url, { rules, headers: { 'Cache-Control': 'no-cache' }, signal });
  const [, why] = IGNORED_BEAT.exec(await acceptedAnswer('monitor', status, body)) ?? [];
  if (why !== undefined) throw new Error(`The monitor ignored the heartbeat: ${why}`);
}

/** Connects to the receiver, and sends nothing. */
export async function probe(target: Target, rules: UrlRules, signal: AbortSignal): Promise<void> {
  const socket =
    target.kind === 'email'
      ? await dial(target.host, target.port, rules, signal)
      : (await openLink(new URL(target.url), { rules, signal })).socket;
  socket.destroy();
}

export function bodyFor(
  target: HttpTarget,
  { id, event, isProblem, title, text, cluster, peer, apps, hosts, covers }: Letter,
): object {
  if (target.kind === 'webhook') {
    const whole = `${title}\n${text}`;
    return (
      chatBody(target.url, whole) ?? {
        id,
        event,
        problem: isProblem,
        cluster,
        peer,
        title,
        text: whole,
        apps,
        hosts,
        covers,
      }
    );
  }
  // https://docs.ntfy.sh/publish/#publish-as-json
  const urgency = isProblem
    ? { priority: 4, tags: ['warning'] }
    : { priority: 3, tags: ['heavy_check_mark'] };
  return { topic: target.topic, title, message: text, ...urgency };
}

/** Discord rejects a message without `content`. In both services, quoted text must not mention anyone. */
function chatBody(url: string, text: string): object | null {
  if (DISCORD_URL.test(url))
    return { content: text.slice(0, DISCORD_LENGTH_MAX), allowed_mentions: { parse: [] } };
  if (!url.startsWith('https://hooks.slack.com/services/')) return null;
  return { text: text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('>', '&gt;') };
}
