import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, test } from 'vitest';
import { DataKeys } from '../../agent/hosts/keys/data-keys.ts';
import { sealIn } from '../../agent/hosts/keys/seal-value.ts';
import { mustFindStolen } from '../../src/api/hosts/find-stolen.ts';
import { admitStandIn } from '../../src/data/backups/stand-in.ts';
import type { BlobId, ClusterId } from '../../src/ids.ts';
import { dutiesIn } from '../../src/ledger/areas.ts';
import { provenOps } from '../../src/ledger/cluster/standing.ts';
import { applyOps, emptyFold } from '../../src/ledger/fold.ts';
import { exposedSecrets } from '../../src/ledger/thefts/exposed-secrets.ts';
import { mayReplace } from '../../src/ledger/thefts/exposed.ts';
import { appId, clusterWithApp, refusal, slugOf, sync, TestPeer } from './builders.ts';
import type { Launch } from '../../src/ledger/outcomes/outcome-types.ts';

type Four = [TestPeer, TestPeer, TestPeer, TestPeer];

const dir = mkdtempSync(join(tmpdir(), 'kith-thefts-'));
const keys = new DataKeys(dir);
afterAll(() => rmSync(dir, { recursive: true }));

const rotate = (peer: TestPeer) => peer.run({ type: 'key.rotate', key: keys.create() });
const listedVars = ({ view }: TestPeer) =>
  exposedSecrets(view).filter(({ name }) => name.includes('config var'));
const hasDuty = ({ view }: TestPeer) => dutiesIn(view).some(({ kind }) => kind === 'theft');

function setKey(peer: TestPeer, value: string): void {
  const app = appId(1);
  peer.run({ type: 'config.patch', app, config: { KEY: sealIn(peer.view, keys, app, 'KEY', value) } });
}

function report(by: TestPeer, { id: peer }: TestPeer): void {
  by.run({ type: 'member.remove', peer });
  by.run({ type: 'theft.report', peer });
  rotate(by);
  by.run({ type: 'theft.ready' });
}

function home(): Four {
  const peers = clusterWithApp(4) as Four;
  rotate(peers[0]);
  setKey(peers[0], 'old');
  sync(...peers);
  return peers;
}

test('a config var stays exposed until it has another value', () => {
  const [a, b] = home();
  expect(exposedSecrets(b.view)).toEqual([]);
  report(b, a);
  setKey(b, 'old');
  expect(listedVars(b)).toMatchObject([{ name: 'the config var KEY of "blog"', by: 'owner' }]);
  setKey(b, 'new');
  expect(listedVars(b)).toEqual([]);
});

test('a config var stays exposed while the release with its new value is held back', () => {
  const [a, b] = home();
  const app = appId(1);
  const judge = (launch: Omit<Launch, 'isCanary'>) =>
    b.run({
      type: 'release.outcome',
      app,
      release: b.app().heads[0]!,
      launch: { ...launch, isCanary: false },
    });
  b.run({ type: 'release.deploy', app, slug: slugOf('good'), description: 'Good' });
  judge({ failure: null });
  report(b, a);
  setKey(b, 'new');
  judge({ failure: { cause: 'crash', reason: 'A crash' }, hold: { round: 0, stage: 'held', type: 'web' } });
  expect(listedVars(b)).toMatchObject([{ name: 'the former config var KEY of "blog"' }]);
  judge({ failure: null });
  expect(listedVars(b)).toEqual([]);
});

test('a dismissed secret returns with the next theft', () => {
  const [a, b, c] = home();
  report(b, a);
  b.run({ type: 'theft.dismiss', secrets: listedVars(b).map(({ id }) => id) });
  expect(listedVars(b)).toEqual([]);
  report(b, c);
  expect(listedVars(b)).toHaveLength(1);
});

test("a key and a value from the thief's side of a split count as exposed", () => {
  const [a, b, c] = home();
  report(b, a);
  expect([mayReplace(b.view), hasDuty(b)]).toEqual([true, false]);
  c.wall += 60_000;
  rotate(c);
  setKey(c, 'new');
  sync(b, c);
  expect([mayReplace(b.view), hasDuty(b), listedVars(b).length]).toEqual([false, true, 1]);
  rotate(b);
  expect([mayReplace(b.view), hasDuty(b)]).toEqual([true, false]);
});

test('two thefts that are reported at once need a third key, in any order of ops', () => {
  const [a, b, c, d] = home();
  report(a, c);
  report(b, d);
  sync(a, b);
  expect(a.view.thefts).toEqual(b.view.thefts);
  expect(a.ops.reduceRight((fold, op) => applyOps(fold, [op]), emptyFold()).view.thefts).toEqual(
    a.view.thefts,
  );
  expect(mayReplace(a.view)).toBe(false);
  rotate(a);
  expect(mayReplace(a.view)).toBe(true);
});

test('a stolen founder can neither remove its remover, nor admit a host, nor join again', () => {
  const [a, b] = home();
  report(b, a);
  a.run({ type: 'member.remove', peer: b.id });
  a.run({ type: 'member.admit', peer: new TestPeer(9).id, invite: null, name: 'other' });
  expect(provenOps(b.fold, a.ops, b.view.cluster as ClusterId)).toEqual([]);
  expect(
    refusal(b.decide({ type: 'member.admit', peer: a.id, invite: null, name: 'again' })).message,
  ).toContain('stolen');
});

test('a removed host cannot return with the invite that it joined with', () => {
  const [a] = home();
  const admit = { type: 'member.admit', peer: new TestPeer(9).id, invite: 'one', name: 'shed' } as const;
  a.run({ type: 'invite.create', invite: 'one', secretHash: 'hash', expiresAt: a.wall + 60_000 });
  a.run(admit);
  a.run({ type: 'member.remove', peer: admit.peer });
  expect(refusal(a.decide(admit)).message).toContain('has been used');
});

test('after a theft, a senior host that was removed earlier cannot remove others', () => {
  const [a, b, c] = home();
  b.run({ type: 'member.remove', peer: a.id });
  report(b, c);
  a.run({ type: 'member.remove', peer: b.id });
  expect(provenOps(b.fold, a.ops, b.view.cluster as ClusterId)).toEqual([]);
});

test("a backup's stand-in is a member in the backup, but proves nothing to a running peer", () => {
  const [a, b] = home();
  const [cluster, { id }] = [a.view.cluster as ClusterId, new TestPeer(9)];
  const ops = admitStandIn(cluster, a.signer, id, a.wall);
  expect(provenOps(b.fold, ops, cluster)).toEqual([]);
  expect(applyOps(a.fold, ops).view.members.get(id)?.state).toBe('member');
});

test("a backup's stand-in cannot remove the host of a restored cluster", () => {
  const [a] = home();
  const [cluster, standIn, heir] = [a.view.cluster as ClusterId, new TestPeer(8), new TestPeer(9)];
  standIn.receive([...a.ops, ...admitStandIn(cluster, a.signer, standIn.id, a.wall)]);
  standIn.run({ type: 'member.admit', peer: heir.id, invite: null, name: 'heir' });
  heir.receive(standIn.ops);
  heir.run({ type: 'member.remove', peer: standIn.id });
  standIn.run({ type: 'member.remove', peer: heir.id });
  expect(provenOps(heir.fold, standIn.ops, cluster)).toEqual([]);
});

test("an ended schedule's passphrase stays exposed, and so does the host in its older backup", () => {
  const [a, b, c] = home();
  const seal = () => sealIn(b.view, keys, 'cluster', 'passphrase', 'the usual one');
  const passphrase = seal();
  const target = { type: 'directory', peer: b.id, path: '/nas' } as const;
  const schedule = {
    id: '0123abcd',
    subject: { type: 'cluster' },
    target,
    cron: '0 3 * * *',
    zone: 'UTC',
    keep: 3,
    passphrase,
    isEnded: true,
  } as const;
  b.write({ kind: 'backup.schedule', schedule });
  for (const [serial, { id: peer }] of [b, c].entries()) {
    const file = {
      name: `kith-cluster-${serial}.tar.age`,
      sha256: 'a'.repeat(64) as BlobId,
      bytes: 1,
      passphrase,
      hasStandIn: peer === c.id,
    };
    b.write({
      kind: 'backup.run',
      outcome: { schedule: '0123abcd', serial, attempts: 1, peer, at: b.wall, file, error: null },
    });
  }
  report(b, a);
  expect(seal()).toEqual(passphrase);
  expect(
    exposedSecrets(b.view).flatMap(({ name }) => /key of the host "(.*)"/.exec(name)?.[1] ?? []),
  ).toEqual(['peer-1']);
});

test("a repeated report does not remove the stolen host's namesake", () => {
  const [a, b] = home();
  report(a, b);
  const find = (peer: string) => mustFindStolen(a.view, [], { peer, force: false });
  expect(find('peer-1')).toBe(b.id);
  a.run({ type: 'member.admit', peer: new TestPeer(9).id, invite: null, name: 'peer-1' });
  expect(() => find('peer-1')).toThrow('2 hosts have had the name');
  expect(find(b.id)).toBe(b.id);
});
