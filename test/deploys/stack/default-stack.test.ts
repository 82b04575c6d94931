import { expect, test } from 'vitest';
import type { View } from '../../../src/ledger/view.ts';
import { defaultStack, nextStack } from '../../../src/deploys/stack/default-stack.ts';
import { hostStack } from '../../../src/deploys/stack/host-stack.ts';
import { DEFAULT_STACK as OLD, NEWEST_STACK as NEW } from '../../../src/stacks.ts';
import { appId, blobId, clusterWithApp, slugOf } from '../../ledger/builders.ts';

const X64 = { facts: { arch: 'x64', stacks: [NEW.name] } };
const ARM = { facts: { arch: 'arm64', stacks: [NEW.name] } };

function withImages(keys: string, { hasOldApp = false } = {}): View {
  const peer = clusterWithApp(1)[0]!;
  for (const arch of keys.split(' '))
    peer.run({ type: 'stack.set', name: 'a', arch, blob: blobId(arch), bytes: 1 });
  const slug = { ...slugOf('one'), stack: OLD.name };
  if (hasOldApp) peer.run({ type: 'release.deploy', app: appId(1), slug, description: '' });
  return peer.view;
}

test('debian-13 is the default only if every host can run it', () => {
  const view = withImages('x64 x64/trixie');
  expect(defaultStack(view, [X64])).toBe(NEW);
  expect(defaultStack(view, [X64, ARM])).toBe(OLD);
  expect(defaultStack(view, [X64, { facts: { arch: 'x64', stacks: [] } }])).toBe(OLD);
  expect(defaultStack(withImages('x64'), [X64])).toBe(OLD);
});

test('mixed architectures keep portable slugs if they can', () => {
  expect(defaultStack(withImages('x64 arm64 x64/trixie arm64/trixie'), [X64, ARM])).toBe(OLD);
  expect(defaultStack(withImages('x64/trixie arm64/trixie'), [X64, ARM])).toBe(NEW);
});

test.each([true, false])('only a first build takes the default (no other image: %s)', (isNewestOnly) => {
  const offer = { preferred: NEW, isNewestOnly };
  expect(nextStack({ stack: null, last: null }, offer)).toBe(NEW);
  expect(nextStack({ stack: null, last: OLD.name }, offer)).toBe(OLD);
  expect(nextStack({ stack: OLD.name, last: null }, offer)).toBe(isNewestOnly ? NEW : OLD);
});

test('a host leaves processes for debian-13 alone only if no app needs heroku-24', () => {
  const host = { arch: 'x64', present: [NEW], usesDocker: false };
  expect(hostStack(withImages('x64/trixie'), host)).toBe(NEW);
  expect(hostStack(withImages('x64 x64/trixie'), host)).toBe(OLD);
  expect(hostStack(withImages('x64/trixie', { hasOldApp: true }), host)).toBe(OLD);
});

test('a host with only debian-13 stays with Docker after a prune', () => {
  const view = withImages('x64/trixie', { hasOldApp: true });
  expect(hostStack(view, { arch: 'x64', present: [], usesDocker: true })).toBe(NEW);
});
