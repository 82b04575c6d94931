import { expect, test } from 'vitest';
import type { OpId, PeerId } from '../../src/ids.ts';
import type { FoldOp } from '../../src/ledger/fold-op.ts';
import { gapsAfterRoles, gapsAfterWish, hasOpenGap, NO_GAPS } from '../../src/ledger/volumes/lease-gaps.ts';
import type { Roles } from '../../src/ledger/volumes/roles-types.ts';
import { A, B, IN_SYNC, REF } from '../data/volumes/volume-stage.ts';

const op = (id: string, parents: readonly string[], author = A) =>
  ({ id, parents, author }) as unknown as FoldOp;

const GAPS = (
  [
    ['first', [], 'auto'],
    ['off', ['first'], 'manual'],
    ['concurrent', ['first'], 'auto'],
    ['on', ['off'], 'auto'],
    ['other host', ['on'], 'auto'],
  ] as const
).reduce(
  (gaps, [id, parents, failover]) =>
    gapsAfterWish(gaps, op(id, parents), { isOn: true, peer: null, failover }),
  NO_GAPS,
);

test.for<{
  that: string;
  seen?: string[];
  wishes?: string[];
  by?: PeerId;
  base?: string;
  roles?: Partial<Roles>;
  closes?: true;
}>([
  { that: 'follow both wishes', closes: true },
  { that: 'miss only a change of the host', wishes: ['other host'], closes: true },
  {
    that: 'follow two concurrent wishes',
    seen: ['concurrent', 'off'],
    wishes: ['concurrent', 'off'],
    closes: true,
  },
  { that: 'miss a concurrent wish', seen: ['concurrent'], wishes: ['concurrent', 'off'] },
  { that: 'date from before it', seen: ['first'], wishes: ['other host'] },
  { that: 'date from within it', seen: ['off'] },
  { that: 'come from the holder', by: B },
  { that: 'belong to another move', base: 'other' },
  { that: 'are not in sync', roles: { isInSync: false } },
  { that: 'have lapsed', roles: { lapsedVersion: IN_SYNC.version } },
])(
  'decides whether a gap in the leases ends with roles that $that',
  ({ seen = ['on'], wishes = ['on'], by, base = 'created', roles, closes }) => {
    const body = { kind: 'volume.mirror-roles', ...REF, base, roles: { ...IN_SYNC, ...roles } } as const;
    const gaps = gapsAfterRoles(GAPS, op('roles', seen, by), body);
    expect(hasOpenGap(gaps, wishes as OpId[], 'created')).toBe(closes !== true);
  },
);
