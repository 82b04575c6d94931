import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { loadSeed, openDataDir } from '../../agent/boot/data-dir.ts';
import { decideFreshStart, eraseIfDecided, saveFreshStart } from '../../agent/boot/joining/fresh-start.ts';
import { newSeed, signerOf } from '../../agent/sites/lib/link-keys.ts';
import { lossNote } from '../../agent/hosts/store/damage-notes.ts';
import { emptyFold } from '../../src/ledger/fold.ts';
import type { View } from '../../src/ledger/view.ts';
import { isUnused, needsFreshKeys } from '../../src/peer/fresh-keys.ts';
import { formatSiteInvite } from '../../src/sites/link/invite-token.ts';
import { tempDir } from '../helpers/temp-dir.ts';
import { cluster, MIGRATE, oldCluster } from '../ledger/builders.ts';
import { FORMAT } from '../../src/ledger/format.ts';

const terms = {
  site: '11111111-1111-4111-8111-111111111111',
  name: 'leeds',
  purpose: 'apps',
  dialler: 'site',
} as const;
const invite = formatSiteInvite({
  ...terms,
  office: signerOf(newSeed()).peer,
  ticket: newSeed(),
  addresses: [],
});
const mapOf = (...values: object[]) => new Map(values.map((value, at) => [String(at), value]));
const viewWith = (fields: object = {}) =>
  ({ ...emptyFold().view, members: mapOf({}), ...fields }) as unknown as View;

async function askedAt(path: string) {
  const dir = await openDataDir(path);
  loadSeed(path);
  saveFreshStart(dir, { step: 'asked', invite, ports: {} });
  return dir;
}

test.for([
  { isCopy: true, isFounder: false, hasLogin: true, isFresh: true },
  { isCopy: false, isFounder: false, hasLogin: false, isFresh: true },
  { isCopy: false, isFounder: false, hasLogin: true, isFresh: false },
  { isCopy: false, isFounder: true, hasLogin: false, isFresh: false },
])('only the original may keep its keys: %o', (given) => {
  expect(needsFreshKeys(viewWith(), terms, given)).toBe(given.isFresh);
});

test('a new cluster counts as unused, and so does an old one after its upgrade', () => {
  const [[fresh], [old]] = [cluster(1), oldCluster(1)];
  old!.run(MIGRATE);
  old!.run({ type: 'cluster.format', format: FORMAT });
  expect([fresh!, old!].map(({ view }) => isUnused(view, terms))).toEqual([true, true]);
});

test('an unused box is erased once, however often it starts', async () => {
  await using temp = await tempDir();
  const dir = await askedAt(temp.path);
  decideFreshStart(dir, viewWith());
  await eraseIfDecided(dir);
  expect(existsSync(join(dir.path, 'key'))).toBe(false);
  loadSeed(dir.path);
  decideFreshStart(dir, viewWith());
  await eraseIfDecided(dir);
  expect(existsSync(join(dir.path, 'key'))).toBe(true);
});

test.for(
  Object.entries({
    'an app': { apps: mapOf({}) },
    'another host': { members: mapOf({}, {}) },
    'a token': { tokens: mapOf({ user: 'admin@pi', description: 'CI' }) },
    'a user': { users: mapOf({}) },
    'a password': { credentials: [{}] },
    'a link for backups': { sites: { links: mapOf({ side: 'site', purpose: 'backups' }) } },
    'a volume': {},
    'a damaged store': {},
  }),
)('a box that has %s by the time it closes is never reset', async ([what, fields]) => {
  await using temp = await tempDir();
  const dir = await askedAt(temp.path);
  if (what === 'a volume') mkdirSync(join(dir.path, 'volumes', 'photos.1'), { recursive: true });
  if (what === 'a damaged store') writeFileSync(lossNote(dir.store), '');
  decideFreshStart(dir, viewWith(fields));
  await eraseIfDecided(dir);
  expect(existsSync(join(dir.path, 'key'))).toBe(true);
});

test('a box that an older agent has used since the decision is never reset', async () => {
  await using temp = await tempDir();
  const dir = await askedAt(temp.path);
  decideFreshStart(dir, viewWith());
  mkdirSync(join(dir.path, 'volumes', 'photos.1'), { recursive: true });
  await eraseIfDecided(dir);
  expect(existsSync(join(dir.path, 'key'))).toBe(true);
});
