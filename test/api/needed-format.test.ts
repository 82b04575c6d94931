import { expect, test } from 'vitest';
import { mustHaveNeededFormat, neededFormat } from '../../src/api/hosts/needed-format.ts';
import { FORMAT } from '../../src/ledger/format.ts';
import type { Safeguard } from '../../src/ledger/settings/setting-types.ts';
import type { View } from '../../src/ledger/view.ts';
import { ignoredFeatures } from '../../src/monitoring/problems/checks/older-agents.ts';
import { startApi } from './harness.ts';

test('a joiner must prove the format of the features in use, until they are removed', async () => {
  await using api = await startApi();
  api.localPeer.announce({ format: FORMAT });
  await api.deployedApp();
  const join =
    (says: { format?: number; canStream?: boolean }, on: Safeguard[] = ['strict-joins']) =>
    (): void =>
      mustHaveNeededFormat(
        { ...api.localPeer.view(), safeguards: new Set(on) },
        {
          peer: api.localPeer.self,
          invite: '',
          secret: '',
          name: '',
          ...says,
        },
      );
  const allow = (value: string | null): Promise<unknown> =>
    api.call('PATCH', '/kith/apps/blog/routing', { rules: { allow: value } });
  expect(join({})).not.toThrow();

  await api.call('PUT', '/kith/apps/blog/formation/worker/pin', { peer: '~' });
  expect(join({})).toThrow('need format 4');

  expect(await allow('10.0.0.0/8')).toMatchObject({ status: 200 });
  expect(await api.call('GET', '/kith/cluster')).toHaveProperty('body.needs', {
    format: 7,
    feature: 'routing rules',
  });
  expect(join({ canStream: true })).toThrow('runs Kith 0.1.0');
  expect(join({ format: 6 })).toThrow('has format 6');
  expect(join({ format: FORMAT })).not.toThrow();
  // An upgraded cluster refuses only a host that certainly lacks the feature.
  expect(join({ canStream: true }, [])).not.toThrow();
  expect(join({}, [])).toThrow('need format 7');

  await allow(null);
  expect(join({ canStream: true })).not.toThrow();
});

test('private names count only with strict-joins', async () => {
  await using api = await startApi();
  await api.deployedApp();
  const needs = (...on: Safeguard[]): number | undefined =>
    neededFormat({ ...api.localPeer.view(), safeguards: new Set(on) })?.format;
  expect(needs('private-names')).toBeUndefined();
  expect(needs('private-names', 'strict-joins')).toBe(7);
});

test('the doctor reports what a member ignores that was admitted anyway', async () => {
  await using api = await startApi();
  api.localPeer.announce({ format: FORMAT });
  await api.deployedApp();
  await api.call('PATCH', '/kith/apps/blog/routing', { rules: { buffering: 'on' } });
  const ignored = (format: number, more: Partial<View> = {}): string => {
    api.localPeer.announce({ format });
    const found = ignoredFeatures({ ...api.localPeer.view(), ...more }, api.localPeer.peers());
    return found.map(({ message }) => message).join();
  };
  expect(ignored(FORMAT)).toBe('');
  expect(ignored(12)).toContain('buffering');
  expect(ignored(11, { standing: 'rehearsal' })).toContain('rehearsal');
  expect(ignored(10, { upgradeKey: 'key' })).toContain('signatures');
});

test("the doctor names a host that lets a path skip its domain's rules", async () => {
  await using api = await startApi();
  api.localPeer.announce({ format: FORMAT });
  await api.deployedApp();
  await api.call('POST', '/apps', { name: 'admin' });
  const ignoredWith = async (rules: object): Promise<string> => {
    api.localPeer.announce({ format: FORMAT });
    expect(await api.call('PATCH', '/kith/apps/blog/routing', { rules })).toMatchObject({ status: 200 });
    api.localPeer.announce({ format: 23 });
    return ignoredFeatures(api.localPeer.view(), api.localPeer.peers())
      .map(({ message }) => message)
      .join();
  };
  expect(await ignoredWith({ 'path:/admin': 'admin' })).toBe('');
  expect(await ignoredWith({ allow: 'home' })).toContain('paths and review apps');
});
