import { expect, test } from 'vitest';
import { examineService } from '../../agent/peer/examination-calls.ts';
import { restoreProblem } from '../../agent/peer/restore-problem.ts';
import { followVolumes, restoredVolumes } from '../../src/data/volumes/restored-volumes.ts';
import type { PeerId } from '../../src/ids.ts';
import type { PeerStatus } from '../../src/interfaces/local-peer.ts';
import { emptyFold } from '../../src/ledger/fold.ts';
import type { View } from '../../src/ledger/view.ts';
import { APP_ID, app } from '../api/resources/builders.ts';

const HOUR_MS = 3_600_000;
const ATTIC = 'attic' as PeerId;
const [OLD, OTHER, HOME] = [
  { peer: 'attic', copy: 'old' },
  { peer: 'barn', copy: 'other' },
  { peer: 'attic', copy: 'home' },
];
const SWITCH = { cause: 'switch' };

function viewWith(volume: object): View {
  const blog = { ...app(), volumes: new Map([['data', { id: 'data', ready: true, hold: null, ...volume }]]) };
  return { ...emptyFold().view, apps: new Map([[APP_ID, blog]]) } as unknown as View;
}

/** The restored host after it has seen these states of one volume. */
function after(first: object, ...later: object[]) {
  const volumes = later.reduce<ReturnType<typeof restoredVolumes>>(
    (known, volume) => followVolumes(known, viewWith(volume), ATTIC),
    restoredVolumes(viewWith(first), ATTIC),
  );
  return { name: 'attic', restoredAt: 0, restored: { view: viewWith(later.at(-1) ?? first), volumes } };
}

function withCopy(isInSync: boolean, follower = OTHER) {
  return { place: OLD, mirror: { isOn: true, roles: { primary: OLD, follower, isInSync } } };
}

function hosts(writerFact: object = {}): PeerStatus[] {
  return [
    { peer: 'attic', verdict: 'alive', facts: { mirrors: { data: writerFact } } },
    { peer: 'barn', verdict: 'alive', facts: { mirrors: { data: { ageSeconds: 5 } } } },
  ] as unknown as PeerStatus[];
}

test('mentions a restored host for one day', () => {
  const attic = after({ place: OTHER });
  expect(restoreProblem(attic, [], 23 * HOUR_MS)).toMatchObject({ id: 'peer_restored', severity: 'info' });
  expect(restoreProblem(attic, [], 24 * HOUR_MS)).toBeNull();
  expect(restoreProblem({ ...attic, restoredAt: null }, [], 0)).toBeNull();
});

test.each<[string, [object, ...object[]]]>([
  ['a volume without a copy', [{ place: OLD }]],
  [
    'a volume that has since moved',
    [
      { place: OLD, hold: 'move' },
      { place: OTHER, from: OLD },
    ],
  ],
  [
    'a volume that was switched to a copy of its old files',
    [{ place: OLD }, { place: OTHER, from: OLD, handover: SWITCH }],
  ],
  ['a volume whose live copy was out of sync', [withCopy(false)]],
  ['a volume whose live copy was replaced', [withCopy(true), withCopy(true, { ...OTHER, copy: 'new' })]],
  [
    'a database whose follower was out of sync',
    [
      { place: OLD, roles: { isInSync: false } },
      { place: OTHER, roles: { cause: 'switch' } },
    ],
  ],
])('sends the owner of %s to the backups', (_name, states) => {
  const found = restoreProblem(after(...states), hosts(), 0);
  expect(found?.severity).toBe('warning');
  expect(found?.hint).toContain('kith backups -a blog');
});

test.each<[string, [object, ...object[]]]>([
  [
    'a volume that is back from its newer live copy',
    [
      withCopy(true),
      { place: OTHER, from: OLD, handover: { cause: 'failover' } },
      { place: HOME, from: OTHER, handover: SWITCH },
    ],
  ],
  ['a volume whose live copy had nothing newer', [withCopy(true)]],
  ['a volume that came later', [{ place: OTHER }, { place: HOME, from: OTHER }]],
  [
    'a volume that was restored since',
    [
      { place: OLD, hold: 'restore' },
      { place: HOME, from: OLD },
    ],
  ],
  ['a database whose follower was in sync', [{ place: OLD, roles: { isInSync: true } }]],
])('does not call %s outdated', (_name, states) => {
  expect(restoreProblem(after(...states), hosts(), 0)?.severity).toBe('info');
});

test('points to a newer live copy instead of the backups', () => {
  const found = restoreProblem(after(withCopy(false)), hosts({ isAhead: true }), 0);
  expect([found?.severity, found?.remedy]).toEqual(['warning', undefined]);
  expect(found?.hint).toContain('The live copy is newer');
});

test('another peer gets the remedy, and keeps a finding whose remedy it does not know', () => {
  const found = restoreProblem(after({ place: OLD }), [], 0);
  const problems = [found, { ...found, remedy: { type: 'newer' } }];
  expect(examineService.reply.parse({ time: 0, problems }).problems).toMatchObject([
    { remedy: { type: 'choose', what: 'backup' } },
    { id: 'peer_restored', remedy: undefined },
  ]);
});
