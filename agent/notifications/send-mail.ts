import { once } from 'node:events';
import { connect } from 'node:net';
import { createTransport } from 'nodemailer';
import type { MailTarget } from '../../src/names/channel-url.ts';
import type { Message } from '../../src/notifications/finding.ts';
import { outsideLookup, type UrlRules } from '../lib/outside/resolve-outside.ts';
import { trustedContext } from '../lib/outside/trusted-context.ts';

export async function sendMail(
  target: MailTarget,
  { id, title, text }: Message,
  rules: UrlRules,
  signal: AbortSignal,
): Promise<void> {
  const { host, port, tls, login, from, to } = target;
  // Nodemailer gets an open connection, because its own lookup would skip the address rules.
  const connection = connect({ host, port, signal, lookup: await outsideLookup(host, port, rules) });
  // Without a listener, an error before Nodemailer takes over would crash the agent.
  const broken = new Promise<never>((_, reject) => connection.on('error', reject));
  try {
    await Promise.race([broken, once(connection, 'connect')]);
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
