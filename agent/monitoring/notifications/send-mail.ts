import { addAbortSignal } from 'node:stream';
import { createTransport } from 'nodemailer';
import { dial } from '../../../outside/dial.ts';
import { trustedContext } from '../../../outside/trusted-context.ts';
import type { UrlRules } from '../../../src/lib/outside/url-rules.ts';
import type { MailTarget } from '../../../src/lib/names/channel-url.ts';
import type { Message } from '../../../src/monitoring/notifications/alarm.ts';

export async function sendMail(
  target: MailTarget,
  { id, title, text }: Message,
  rules: UrlRules,
  signal: AbortSignal,
): Promise<void> {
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
      subject: title,
      text: `${title}\n\n${text}\n`,
      messageId: `<${id}${from.slice(from.indexOf('@'))}>`,
      headers: { 'Auto-Submitted': 'auto-generated' },
    });
    await Promise.race([broken, sent]);
  } finally {
    connection.destroy();
  }
}
