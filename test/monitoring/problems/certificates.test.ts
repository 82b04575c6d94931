import { expect, test } from 'vitest';
import { emptyFold } from '../../../src/ledger/fold.ts';
import { alarmsIn } from '../../../src/monitoring/problems/alarms.ts';
import { sightOf } from './sights.ts';

const DAY_MS = 86_400_000;

test.each([
  [74, []],
  [76, [{ notice: { event: 'certificate.expires', title: expect.stringContaining('*.home.lan') } }]],
  [90, [{ notice: { event: 'certificate.expired' } }]],
])("reports the cluster domain's certificate as needed on day %i of 90", (day, expected) => {
  const { view } = emptyFold();
  const authority = { cert: '', key: new Uint8Array(), startsAt: 0, expiresAt: 90 * DAY_MS, unknownTo: [] };
  const https = {
    ...view.https,
    domain: { name: 'home.lan', isOn: true, authority, by: 'op' as never, setAt: 0 },
  };
  expect(alarmsIn(sightOf({ ...view, https }, [], { now: day * DAY_MS }), null)).toMatchObject(expected);
});
