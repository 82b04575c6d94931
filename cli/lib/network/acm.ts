import type { DomainResource } from '../../../src/api/routing/domain.ts';
import type { AppPath } from '../../../src/api/client.ts';
import { listDomains } from './certs.ts';
import type { Client } from '../api/client.ts';
import { poll } from '../api/poll.ts';
import type { Screen } from '../print/screen.ts';
import { formatAgo } from '../print/time.ts';

export const WAIT_FLAG = {
  wait: { kind: 'boolean', summary: 'wait until every certificate order has succeeded or failed' },
} as const;

const LOOK_MS = 500;
const WAIT_MS = 10 * 60_000;

const WORDS: Readonly<Record<NonNullable<DomainResource['acm_status']>, string>> = {
  pending: 'Waiting',
  'in-progress': 'In progress',
  'cert issued': 'Certificate issued',
  failing: 'Failing, will retry',
  failed: 'Failed',
};

/** The app's custom domains, which include their automatic certificate status. */
export async function acmDomains(api: Client, appPath: AppPath): Promise<readonly DomainResource[]> {
  return (await listDomains(api, appPath)).filter(({ kind }) => kind === 'custom');
}

/** Waits until no certificate order is pending or in progress. */
export function untilOrdered(api: Client, appPath: AppPath): Promise<readonly DomainResource[]> {
  return poll(() => acmDomains(api, appPath), {
    until: (domains) =>
      domains.every(({ acm_status: status }) => status !== 'pending' && status !== 'in-progress'),
    everyMs: LOOK_MS,
    withinMs: WAIT_MS,
    lateMessage: 'Some domains still have no certificate after ten minutes',
    hint: 'Check progress with `kith certs:auto -a APP`',
  });
}

export function printAcm(screen: Screen, domains: readonly DomainResource[], now: number): void {
  if (domains.length === 0)
    return screen.hint('No custom domains yet. Add one with `kith domains:add HOSTNAME -a APP`.');
  screen.table(
    ['DOMAIN', 'STATUS', 'SINCE'],
    domains.map(({ hostname, acm_status: status, acm_status_reason: reason, updated_at: at }) => [
      hostname,
      status === 'cert issued' && reason !== null
        ? 'Your upload is in use'
        : status === null
          ? ''
          : WORDS[status],
      formatAgo(now - Date.parse(at)),
    ]),
  );
  // Error messages from certificate authorities are too long for a table cell.
  for (const { hostname, acm_status_reason: reason } of domains) {
    if (reason === null) continue;
    screen.line();
    screen.line(`${hostname}: ${reason}`);
  }
}
