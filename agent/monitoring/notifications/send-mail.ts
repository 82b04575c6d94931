import { addAbortSignal } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { createTransport } from 'nodemailer';
import { dial } from '../../../outside/dial.ts';
import { trustedContext } from '../../../outside/trusted-context.ts';
import type { UrlRules } from '../../../src/lib/outside/url-rules.ts';
import type { MailTarget } from '../../../src/lib/names/channel-url.ts';
import type { Message } from '../../../src/monitoring/notifications/alarm.ts';

const AGAIN_MS = 2_000;

/** What Nodemailer says about one recipient. */
type Refusal = {
  readonly recipient?: string | undefined;
  readonly response?: string | undefined;
  readonly responseCode?: number | undefined;
};

/** Resolves with the recipients that the server refused, and its answers, or null. Rejects if nobody got the mail. */
export async function sendMail(
  target: MailTarget,
  message: Message,
  rules: UrlRules,
  signal: AbortSignal,
): Promise<string | null> {
  const first = await sendTo(target.to, target, message, rules, signal);
  if (first.isLost) throw new Error(describe(first.refusals));
  const { temporary = [], lasting = [] } = Object.groupBy(first.refusals, ({ responseCode = 500 }) =>
    responseCode < 500 ? 'temporary' : 'lasting',
  );
  const again = async (): Promise<readonly Refusal[]> => {
    await sleep(AGAIN_MS, undefined, { signal });
    const recipients = temporary.flatMap(({ recipient }) => recipient ?? []);
    return (await sendTo(recipients, target, message, rules, signal)).refusals;
  };
  // A failure here would send the whole mail again to those who have it.
  const left = [...lasting, ...(temporary.length === 0 ? [] : await again().catch(() => temporary))];
  return left.length === 0 ? null : `${describe(left)}. It accepted the other recipients`;
}

function describe(refusals: readonly Refusal[]): string {
  return `The mail server refused ${refusals.map(({ recipient, response }) => `${recipient} (${response})`).join(', ')}`;
}

async function sendTo(
  recipients: readonly string[],
  target: MailTarget,
  { id, title, text }: Message,
  rules: UrlRules,
  signal: AbortSignal,
): Promise<{ readonly refusals: readonly Refusal[]; readonly isLost: boolean }> {
  const { host, port, tls, login, from, to } = target;
  // Nodemailer gets an open connection, because its own lookup would skip the address rules.
  const connection = addAbortSignal(signal, await dial(host, port, rules, signal));
  // Without a listener, an error before Nodemailer takes over would crash the agent.
  const broken = new Promise<never>((_, reject) => connection.on('error', reject));
  try {
    const transport = createTransport({
      host,
      port,
      connection,
      secure: tls === 'implicit',
      requireTLS: tls === 'starttls',
      ignoreTLS: tls === 'off',
      tls: { secureContext: trustedContext() },
      ...(login === null ? {} : { auth: login }),
    });
    const sent = transport.sendMail({
      from: { name: 'Kith', address: from },
      to: [...to],
      envelope: { from, to: [...recipients] },
      subject: title,
      text: `${title}\n\n${text}\n`,
      messageId: `<${id}${from.slice(from.indexOf('@'))}>`,
      headers: { 'Auto-Submitted': 'auto-generated' },
    });
    return { refusals: refusalsIn(await Promise.race([broken, sent])), isLost: false };
  } catch (error) {
    const refusals = refusalsIn(error);
    if (refusals.length === 0) throw error;
    return { refusals, isLost: true };
  } finally {
    connection.destroy();
  }
}

function refusalsIn(result: unknown): readonly Refusal[] {
  return (result as { readonly rejectedErrors?: readonly Refusal[] } | null)?.rejectedErrors ?? [];
}
