import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ROOT } from '../../../scripts/lib/agent-process.ts';
import { FORMAT_STEPS } from '../../../src/hosts/upgrades/format-steps.ts';
import { whyTooFarBehind } from '../../../src/hosts/upgrades/why-too-far-behind.ts';
import type { PeerStatus } from '../../../src/interfaces/local-peer.ts';
import { mustHaveClusterFormat } from '../../../src/ledger/cluster/must-have-cluster-format.ts';
import * as formats from '../../../src/ledger/format.ts';
import { mustKeepFormat } from '../../../src/ledger/upgrades/must-keep-format.ts';
import { isFarBehind } from '../../../src/sites/link/is-far-behind.ts';
import { mustHaveFormat } from '../../../src/upgraded.ts';
import { cluster, sync, TestPeer } from '../../ledger/builders.ts';

const { FORMAT, OLDEST_FORMAT, FIRST_RELEASE, OLDEST_RELEASE } = formats;

test('no gate is at or below the floor', () => {
  const gates = Object.entries(formats).filter(([name]) => name.startsWith('FORMAT_WITH_'));
  expect(gates.filter(([, format]) => Number(format) <= OLDEST_FORMAT)).toEqual([]);
  const literal = /\bformat(?:: | \?\? | = | [<>]=? )(\d+)\b/g;
  const found = globSync('{src,agent,cli,dashboard}/**/*.{ts,tsx}', { cwd: ROOT }).flatMap((file) =>
    [...readFileSync(join(ROOT, file), 'utf8').matchAll(literal)]
      .filter(([, format]) => Number(format) > 0 && Number(format) <= OLDEST_FORMAT)
      .map(([text]) => `${file}: ${text}`),
  );
  expect(found).toEqual([]);
});

test("a new cluster has today's format, and a ledger that records none has the oldest", () => {
  expect(cluster(1)[0]?.view.format).toBe(FORMAT);
  const old = new TestPeer(0);
  old.write({ kind: 'cluster.found', name: 'old', caCert: '', caKey: new Uint8Array() });
  expect(old.view.format).toBe(OLDEST_FORMAT);
});

test('the format only rises', () => {
  const [a, b] = cluster(2) as [TestPeer, TestPeer];
  a.run({ type: 'cluster.format', format: FORMAT + 2 });
  b.run({ type: 'cluster.format', format: FORMAT + 1 });
  sync(a, b);
  b.write({ kind: 'cluster.format', format: 1 });
  expect([a.view.format, b.view.format]).toEqual([FORMAT + 2, FORMAT + 2]);
});

test('a new feature names the way to finish the upgrade', () => {
  expect(() => mustHaveFormat({ format: FORMAT }, FORMAT, 'fly')).not.toThrow();
  expect(() => mustHaveFormat({ format: OLDEST_FORMAT }, FORMAT, 'fly')).toThrow(
    expect.objectContaining({ hint: expect.stringContaining('kith upgrade:finish') }),
  );
});

test("a joiner needs the cluster's format", () => {
  expect(() => mustHaveClusterFormat({ format: OLDEST_FORMAT }, OLDEST_FORMAT)).not.toThrow();
  expect(() => mustHaveClusterFormat({ format: FORMAT }, OLDEST_FORMAT)).toThrow('too old');
  expect(() => mustHaveClusterFormat({ format: OLDEST_FORMAT }, undefined)).toThrow('too old');
});

test("a downgrade keeps the cluster's format", () => {
  const goBack = (format: number, version: string) => () =>
    mustKeepFormat({ format }, { version, mayDowngrade: true });
  expect(goBack(OLDEST_FORMAT, `${OLDEST_RELEASE}+1`)).not.toThrow();
  expect(goBack(OLDEST_FORMAT, '0.11.0')).toThrow(OLDEST_RELEASE);
  expect(goBack(FORMAT, `${OLDEST_RELEASE}+1`)).toThrow(FIRST_RELEASE);
  expect(goBack(FORMAT, `${FIRST_RELEASE}+1`)).not.toThrow();
});

test('the step that raises the format waits for every member', () => {
  const [{ view, id: peer }] = cluster(1) as [TestPeer];
  const states = (format: number, its: number | null) => {
    const remembered = its === null ? {} : { remembered: { peer, name: 'pi', format: its } };
    const peers: PeerStatus[] = [{ peer, verdict: 'down', facts: null, ...remembered }];
    const sight = { view: { ...view, format }, peers, servers: [], now: 0 };
    return FORMAT_STEPS['new-features'].find(sight).map(({ state }) => state);
  };
  expect(states(OLDEST_FORMAT, FORMAT)).toEqual(['pending']);
  expect(states(OLDEST_FORMAT, OLDEST_FORMAT)).toEqual(['blocked']);
  expect(states(OLDEST_FORMAT, null)).toEqual(['blocked']);
  expect(states(FORMAT, FORMAT)).toEqual([]);
});

test('a trial fails beside a member below the floor, and names both ways', () => {
  const [a, b] = cluster(2) as [TestPeer, TestPeer];
  const why = (format: number | null, formerVersion: string = OLDEST_RELEASE) =>
    whyTooFarBehind(a.view, {
      self: a.id,
      formats: format === null ? {} : { [b.id]: format },
      formerVersion,
    });
  expect(why(OLDEST_FORMAT - 1)).toMatch(/"peer-1".* 0\.24\.0 first\. Or stop all hosts/);
  expect([why(OLDEST_FORMAT), why(null)]).toEqual([null, null]);
  // That version remembered no formats.
  expect(why(null, '0.1.0')).not.toBeNull();
  a.run({ type: 'member.remove', peer: b.id });
  expect(why(1, '0.1.0')).toBeNull();
});

test.each([
  ['apps', 'site', true],
  ['apps', 'office', false],
  ['backups', 'site', false],
] as const)('beside an old member, a link for %s at the %s allows a trial: %s', (purpose, side, allows) => {
  const [a, b] = cluster(2) as [TestPeer, TestPeer];
  const terms = { name: 'leeds', purpose, side, dialler: 'site' } as const;
  a.run({ type: 'site.set', site: '00000000-0000-4000-8000-000000000001', fields: { terms } });
  const why = whyTooFarBehind(a.view, { self: a.id, formats: { [b.id]: 15 }, formerVersion: '0.4.0' });
  expect(why === null).toBe(allows);
});

test('a site is far behind while a live host runs a version before the oldest', () => {
  const host = (version: string, alive = true) => ({ name: 'pi', alive, version, arch: null, runtime: null });
  expect(isFarBehind({ hosts: [host('0.11.0+1'), host(FIRST_RELEASE)] })).toBe(true);
  expect(isFarBehind({ hosts: [host('0.11.0+1', false), host(`${OLDEST_RELEASE}+1`)] })).toBe(false);
  expect(isFarBehind(null)).toBe(false);
});
