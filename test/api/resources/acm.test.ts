import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { backOffMs } from '../../../src/back-off.ts';
import type { CertId, OpId } from '../../../src/ids.ts';
import type { Cert } from '../../../src/ledger/domains/cert-types.ts';
import {
  acmStanding,
  ORDER_RETRY,
  failureStatus,
  orderDueAt,
  renewalDueAt,
} from '../../../src/api/certificates/acm.ts';
import { app } from './builders.ts';

const DAY = 24 * 3_600_000;
const DOMAIN = { hostname: 'www.example.com', domain: 'd1', createdAt: 0, cert: null };

function certOf(chain: string, acm: string | null = 'd1', days = 90): Cert {
  const facts = {
    names: [DOMAIN.hostname],
    startsAt: 0,
    expiresAt: days * DAY,
    issuer: '',
    subject: '',
    trusted: true,
  };
  const named = { id: `cert ${chain}` as CertId, name: 'otter-1', displayName: null, key: new Uint8Array() };
  return { ...named, chain, facts, acm, createdAt: 0, updatedAt: 0 };
}

const of = (fields: Parameters<typeof app>[1]) =>
  app([], { acm: { on: true, ask: 'op' as OpId, domains: new Map() }, ...fields });
const withCert = (cert: Cert) => new Map([[cert.id, cert]]);

test('renews a certificate after two thirds of its lifetime, less its jitter', () => {
  fc.assert(
    fc.property(fc.string(), fc.integer({ min: 1, max: 800 }), (chain, days) => {
      const at = renewalDueAt(certOf(chain, 'd1', days)) / (days * DAY);
      expect(at).toBeGreaterThan(0.6);
      expect(at).toBeLessThanOrEqual(2 / 3);
    }),
  );
  expect(renewalDueAt(certOf('a'))).not.toBe(renewalDueAt(certOf('b')));
});

test('an order is due immediately without a certificate, but never before the CA allows it', () => {
  expect(orderDueAt({ app: of({}), domain: DOMAIN, cert: null })).toBe(0);
  const failure = { reason: 'too many', status: 'failing', notBefore: 7 * DAY, at: 1 } as const;
  const limited = of({
    acm: { on: true, ask: null, domains: new Map([['d1', { challenges: [], failure }]]) },
  });
  expect(orderDueAt({ app: limited, domain: DOMAIN, cert: null })).toBe(7 * DAY);
  expect(orderDueAt({ app: limited, domain: DOMAIN, cert: certOf('a') })).toBe(renewalDueAt(certOf('a')));
});

test('the backoff doubles from a minute to 12 hours, and the status becomes failed after 15 minutes', () => {
  const minutes = [1, 2, 3, 4, 5, 11, 40].map((failures) => backOffMs(ORDER_RETRY, failures, 0.5) / 60_000);
  expect(minutes).toEqual([1, 2, 4, 8, 16, 720, 720]);
  expect(backOffMs(ORDER_RETRY, 1, 0)).toBeLessThan(60_000);
  expect([1, 4, 5, 9].map(failureStatus)).toEqual(['failing', 'failing', 'failed', 'failed']);
});

test("reports a domain's status with Heroku's values, and any failure reason", () => {
  const going = (domain: object) => ({ on: true, ask: null, domains: new Map([['d1', domain]]) }) as never;
  const challenges = [{ token: 't', authorization: 't.x', expiresAt: 1 }];
  const failure = { reason: 'refused', status: 'failing', notBefore: null, at: 1 };
  const standings = [
    app(),
    of({}),
    of({ acm: going({ challenges, failure: null }) }),
    of({ acm: going({ challenges, failure }) }),
    of({ certs: withCert(certOf('ordered')) }),
    of({ certs: withCert(certOf('added', null)), acm: going({ challenges: [], failure }) }),
  ].map((each) => acmStanding(each, DOMAIN, null, 0));
  expect(standings).toEqual([
    { status: null, reason: null },
    { status: 'pending', reason: null },
    { status: 'in-progress', reason: null },
    { status: 'failing', reason: 'refused' },
    { status: 'cert issued', reason: null },
    { status: 'cert issued', reason: expect.stringContaining('uploaded certificate "otter-1" is in use') },
  ]);
  expect(acmStanding(of({}), { ...DOMAIN, hostname: '*.example.com' }, null, 0)).toMatchObject({
    status: 'failed',
    reason: expect.stringContaining('wildcard'),
  });
});
