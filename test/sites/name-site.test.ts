import { expect, test } from 'vitest';
import { nameSite } from '../../src/lib/text/name-site.ts';

test.each([
  ['To undo it, run: kith rollback v3 -a till', 'To undo it, run: kith rollback --site leeds v3 -a till'],
  ['See `kith peers` or `kith pg:ps`', 'See `kith peers --site leeds` or `kith pg:ps --site leeds`'],
])('adds the site to "%s"', (hint, expected) => {
  expect([nameSite(hint, 'leeds'), nameSite(hint, undefined)]).toEqual([expected, hint]);
});

test.each(['See `kith sites`', 'kith help ps', 'kith ps -a till --site york', 'x is not a kith command'])(
  'leaves "%s" alone',
  (hint) => {
    expect(nameSite(hint, 'leeds')).toBe(hint);
  },
);
