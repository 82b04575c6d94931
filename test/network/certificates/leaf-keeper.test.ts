import { X509Certificate } from 'node:crypto';
import { expect, test, vi } from 'vitest';
import { createClusterCa } from '../../../agent/api/ca.ts';
import { leafKeeper } from '../../../agent/boot/network/leaf-keeper.ts';

const DAY_MS = 24 * 3_600_000;
const TODAY = Date.UTC(2027, 5, 1);
const { certPem: cert, keyPem } = await createClusterCa();
const ca = { cert, key: new Uint8Array(40) };
const apps = new Map([['blog', { createdAt: TODAY - DAY_MS }]]);
const view = { ca, https: { domain: { isOn: true, authority: ca } }, apps, backups: { runs: [] } };
const parts = { view: () => view as never, keys: { has: () => true, open: () => keyPem } };

test.each(['cluster', 'domain'] as const)('leaves of the %s stay valid as the clock moves', async (kind) => {
  using clock = vi.spyOn(Date, 'now');
  const leaves = leafKeeper(parts, kind);
  for (const now of [0, ...[0, 29, 91, 819, 4_000, 0, -3].map((days) => TODAY + days * DAY_MS)]) {
    clock.mockReturnValue(now);
    for (const pair of [(await leaves()!.keep('apps', { a: ['a.lan'] }))['a'], leaves()!.steady(['a.lan'])]) {
      const { validFromDate, validToDate } = new X509Certificate(pair!.cert);
      expect(validFromDate.getTime()).toBeLessThan(now || TODAY);
      expect(validToDate.getTime()).toBeGreaterThan((now || TODAY) + 50 * DAY_MS);
    }
  }
});

test('a leaf is kept only while it is wanted', async () => {
  const leaves = leafKeeper(parts, 'cluster')()!;
  const first = await leaves.keep('apps', { a: ['a.lan'] });
  await leaves.keep('api', {});
  expect(await leaves.keep('apps', { a: ['a.lan'] })).toEqual(first);
  await leaves.keep('apps', {});
  expect(await leaves.keep('apps', { a: ['a.lan'] })).not.toEqual(first);
});
