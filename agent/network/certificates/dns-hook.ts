/* Publishes DNS-01 challenges. Both kinds of hook follow lego's conventions (`exec`, `httpreq`), so its hooks work here. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Logger } from 'pino';
import { send } from '../../../outside/send.ts';
import { messageOf } from '../../../src/errors.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import { DNS_HOOK_NAME } from '../../../src/ledger/https/cluster-domain.ts';
import type { DnsHook } from '../../../src/ledger/https/https-types.ts';
import { Semaphore } from '../../lib/waiting/semaphore.ts';
import { AcmeError } from '../lib/certificates/acme-transport.ts';
import { orderCertificate, type Ordered, type OrderOptions } from './order-certificate.ts';
import { runDnsProgram } from './run-dns-program.ts';

const PRESENT_MS_MAX = 120_000;
/** Short, because a stopping agent waits for it. */
const CLEANUP_MS_MAX = 15_000;
/** How long a cleanup may wait behind the calls of other orders. */
const TURN_MS_MAX = 5 * PRESENT_MS_MAX;

export type DnsHookParts = {
  readonly localPeer: Pick<LocalPeer, 'self' | 'view' | 'open'>;
  /** The data directory. */
  readonly dir: { readonly path: string };
  readonly log: Logger;
};

type Call = { readonly action: 'present' | 'cleanup'; readonly fqdn: string; readonly value: string };

/** Hooks often read, change and write a whole zone, so this peer's calls do not overlap. */
const turns = new Semaphore(1);

/** Orders a certificate with DNS-01, and removes the record afterwards, also after a failure. */
export async function orderWithDns(
  parts: DnsHookParts,
  hook: DnsHook,
  order: Omit<OrderOptions, 'publish'>,
): Promise<Ordered> {
  const { hostname, signal } = order;
  const fqdn = `_acme-challenge.${hostname.replace(/^\*\./, '')}.`;
  await using records = new AsyncDisposableStack();
  const publish = async (_token: string, value: string): Promise<void> => {
    records.defer(() => {
      const patience = AbortSignal.timeout(signal.aborted ? CLEANUP_MS_MAX : TURN_MS_MAX);
      return callHook(parts, hook, { action: 'cleanup', fqdn, value }, patience).catch((err: unknown) =>
        parts.log.warn({ host: hostname, err }, 'could not remove a DNS challenge'),
      );
    });
    await callHook(parts, hook, { action: 'present', fqdn, value }, signal);
    // Looking the record up would prove nothing: at home, a local DNS server often answers for the same domain.
    await sleep(hook.waitSeconds * 1_000, undefined, { signal });
  };
  return await orderCertificate({ ...order, type: 'dns-01', publish });
}

/** The hook's time limit starts with its turn, so a slow call does not fail those that wait behind it. */
export async function callHook(
  parts: DnsHookParts,
  { url }: DnsHook,
  call: Call,
  signal: AbortSignal,
): Promise<void> {
  const { localPeer, dir, log } = parts;
  const { action, fqdn, value } = call;
  let limit = signal;
  try {
    await turns.run(signal, () => {
      limit = AbortSignal.any([
        signal,
        AbortSignal.timeout(action === 'present' ? PRESENT_MS_MAX : CLEANUP_MS_MAX),
      ]);
      return url === null
        ? runDnsProgram(dir.path, [action, fqdn, value], log, limit)
        : callWebhook(parts, url, call, limit);
    });
  } catch (cause) {
    const peer = localPeer.view().members.get(localPeer.self)?.name;
    const found = messageOf(cause);
    throw new AcmeError(`The DNS hook failed on "${peer}": ${limit.aborted ? 'it timed out' : found}`, {
      cause,
    });
  }
}

async function callWebhook(
  { localPeer }: DnsHookParts,
  sealed: Uint8Array,
  { action, ...record }: Call,
  signal: AbortSignal,
): Promise<void> {
  const url = new URL(localPeer.open('cluster', DNS_HOOK_NAME, sealed));
  url.pathname = `${url.pathname.replace(/\/$/, '')}/${action}`;
  const { status, body } = await send(url, {
    rules: { allowed: localPeer.view().allowedNetworks, trustsProxy: true },
    method: 'POST',
    headers: { 'Content-Type': 'application/json' },
    body: JSON.stringify(record),
    signal,
  });
  body.destroy();
  if (status < 200 || status > 299) throw new Error(`the webhook responded with status ${status}`);
}
