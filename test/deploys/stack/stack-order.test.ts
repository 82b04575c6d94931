import { expect, test } from 'vitest';
import { firstStack } from '../../../agent/api/choose-stack.ts';
import type { DockerFact, Verdict } from '../../../src/facts.ts';
import type { BlobId, PeerId } from '../../../src/ids.ts';
import type { View } from '../../../src/ledger/view.ts';
import { buildFailure, buildProgress, packProgress } from '../../../src/deploys/stack/build-output.ts';
import {
  awaitedByBuild,
  awaitedStack,
  hostRuntimes,
  mustNotAwaitContainers,
} from '../../../src/deploys/stack/host-runtimes.ts';
import {
  builderOf,
  missingStack,
  neededStack,
  NO_STACK,
  type OrderPeer,
} from '../../../src/deploys/stack/stack-order.ts';
import { runtimeProblems } from '../../../src/monitoring/problems/checks/hosts.ts';
import { planHelpers, planOpening } from '../../../src/deploys/stack/plan-helpers.ts';
import { hostStack } from '../../../src/deploys/stack/host-stack.ts';
import { DEFAULT_STACK, NEWEST_STACK } from '../../../src/stacks.ts';

const BLOB = 'b' as BlobId;
const ORDER = { id: 'first', stacks: ['debian-13'], replaces: [], base: 'debian' };
const FAILED = { state: 'failed', order: 'first', detail: 'no internet' };

function cluster(changes: object = {}): View {
  return {
    stackOrder: ORDER,
    stacks: new Map(),
    apps: new Map(),
    ...changes,
  } as unknown as View;
}

/** A host that could not make the helper image, and so stays on processes until it has a stack. */
function host(name: string, docker: Partial<DockerFact> = {}, verdict: Verdict = 'alive'): OrderPeer {
  const fixed = { arch: 'x64', runtime: 'process', capacity: { memoryMiB: 1_024, cpus: 1 } };
  return {
    verdict,
    facts: {
      ...fixed,
      peer: name as PeerId,
      name,
      docker: { state: 'usable', detail: '', helpersFailedFor: ORDER.id, ...docker },
    },
  };
}

test.each([
  [
    'stays where it began',
    [host('a'), host('b', { state: 'building', since: 1, order: 'first' }, 'restarting')],
    'b',
  ],
  [
    'leaves a dead host',
    [host('a', { state: 'building', since: 1, order: 'first' }, 'down'), host('b')],
    'b',
  ],
  ['leaves a host that gave up', [host('a', FAILED), host('b')], 'b'],
  ['forgets failures of an earlier order', [host('a', { ...FAILED, order: 'earlier' }), host('b')], 'a'],
  ['needs Docker', [host('a', { state: 'absent' }), host('b', { state: 'off' })], undefined],
])('the build %s', (_, peers, name) => {
  expect(builderOf(cluster(), peers, 'x64')?.name).toBe(name);
});

test('builds once per architecture, and only on order', () => {
  const stacks = new Map([['x64/trixie', { blob: BLOB }]]);
  expect(missingStack(cluster({ stackOrder: null }), 'x64')).toBeUndefined();
  expect(missingStack(cluster({ stacks }), 'x64')).toBeUndefined();
  expect(missingStack(cluster({ stacks }), 'arm64')?.name).toBe('debian-13');
  expect(missingStack(cluster({ stacks, stackOrder: { ...ORDER, replaces: [BLOB] } }), 'x64')).toBeDefined();
});

test('says how far a host is with installing the finished stack', () => {
  const stacks = new Map([['x64/trixie', { blob: BLOB }]]);
  const [found] = hostRuntimes(cluster({ stacks }), [host('a', { installing: 'unpacking it, 40%' })]);
  expect(found?.message).toContain('is installing the stack (unpacking it, 40%), and then restarts');
});

test('takes deploys again when every host has given up', () => {
  expect(awaitedStack(cluster(), [host('a', FAILED), host('b')])?.message).toContain('once "b" has built');
  expect(awaitedStack(cluster(), [host('a', FAILED)])).toBeNull();
  expect(hostRuntimes(cluster(), [host('a', FAILED)])[0]?.message).toContain('debian-13: no internet');
});

test('refuses an install while its builder may still run processes', () => {
  const [a, b] = ['a' as PeerId, 'b' as PeerId];
  const peers = [host(a), { verdict: 'alive', facts: { ...host(b).facts, runtime: 'docker' } } as OrderPeer];
  expect(() => mustNotAwaitContainers(cluster(), peers, a)).toThrow('Containers are not ready yet');
  expect(() => mustNotAwaitContainers(cluster(), peers, b)).not.toThrow();
  expect(() => mustNotAwaitContainers(cluster({ stackOrder: null }), peers, a)).not.toThrow();
});

test('apps that were deployed as processes move only on a new order', () => {
  const view = cluster({
    apps: new Map([['blog', { recent: { slugs: [{ slug: { stack: 'heroku-24' } }] } }]]),
  });
  expect(hostRuntimes(view, [host('a')])).toMatchObject([{ state: 'unused' }]);
  expect(neededStack(view).name).toBe('heroku-24');
});

test("reads progress and failures from apt's output", () => {
  expect(buildProgress('dlstatus:1:0:a\r\npmstatus:libc6:amd64:47.5:Unpacking\r\n')).toBe(
    'installing packages, 45%',
  );
  expect(buildFailure('dpkg: No space left on device', 1)).toBe("Docker's disk is full");
  expect(buildFailure('', 255)).toContain('a restart of the host or Docker');
  expect(buildFailure('E: Failed to fetch\r\n !  Cannot build the stack: no mirror\r\n', 1)).toBe(
    'no mirror (Failed to fetch)',
  );
});

test('reports packing in steps', () => {
  expect(packProgress(456e6)).toBe('packing the image, 400 MB of about 1500');
  expect(packProgress(1_610e6)).toBe('packing the image, 1600 MB');
});

test('reports a build once for all hosts, and a failure for each', () => {
  const found = (...peers: OrderPeer[]): readonly string[] =>
    runtimeProblems(cluster(), hostRuntimes(cluster(), peers)).map(({ message }) => message);
  expect(found(host('a'), host('b'))).toEqual([
    'Each of "a" and "b" will run dynos in containers once "a" has built the stack debian-13: starting',
  ]);
  expect(found(host('a', FAILED), host('b', FAILED))).toHaveLength(2);
});

test('a host that requires Docker waits for its first stack', () => {
  const peers = [
    {
      verdict: 'alive',
      facts: { ...host('a').facts, runtime: 'docker', runtimeDown: NO_STACK },
    } as OrderPeer,
  ];
  expect(hostRuntimes(cluster({ stackOrder: null }), peers)).toMatchObject([{ state: 'unused' }]);
  expect(() => mustNotAwaitContainers(cluster(), peers, 'a' as PeerId)).toThrow(
    'Containers are not ready yet',
  );
});

function current(name: string, docker: Partial<DockerFact> = {}): OrderPeer {
  const runtime = docker.lacksStack === true ? 'docker' : 'process';
  return {
    verdict: 'alive',
    facts: { ...host(name).facts!, runtime, docker: { state: 'usable', detail: '', ...docker } },
  };
}

const ONLY = { lacksStack: true };
const withApp = (slug: object) => ({ apps: new Map([['app', { recent: { slugs: [{ slug }] } }]]) });
const IMAGE_APP = withApp({ format: 'image', stack: 'container' });

test.each([
  ['a new host', {}, [current('a')], 'enter'],
  ['a host without an order', { stackOrder: null }, [current('a')], 'none'],
  ['a host without Docker', {}, [current('a', { state: 'absent' }), current('b')], 'none'],
  ['apps that are processes', withApp({ stack: 'heroku-24' }), [current('a')], 'none'],
  [
    'a site',
    { sites: { links: new Map([['s', { side: 'site', purpose: 'apps' }]]) } },
    [current('a')],
    'none',
  ],
  ['a failure while another host tries', {}, [current('a', { ...FAILED, ...ONLY }), current('b')], 'stay'],
  ['the last failure', {}, [current('a', { ...FAILED, ...ONLY })], 'leave'],
  ['a host that has left', {}, [current('a', FAILED)], 'none'],
  ['the last failure with an image app', IMAGE_APP, [current('a', { ...FAILED, ...ONLY })], 'stay'],
])('plans the helper image for %s', (_, changes, peers, plan) => {
  expect(planHelpers(cluster(changes), peers, peers[0]!.facts!)).toBe(plan);
});

test('a host that keeps its images after a failed build says so, and holds up no push', () => {
  const [view, peers] = [cluster(IMAGE_APP), [current('a', { ...FAILED, ...ONLY })]];
  expect(hostRuntimes(view, peers)[0]?.message).toContain('runs only ready-made images, and cannot build');
  expect(awaitedByBuild(view, peers, 'a' as PeerId)).toBeNull();
});

test('a push to a host without Docker waits only until the others run containers', () => {
  const awaited = (other: OrderPeer) =>
    awaitedByBuild(cluster(), [current('a', { state: 'absent' }), other], 'a' as PeerId);
  expect(awaited(current('b'))?.message).toContain('"b" is preparing Docker');
  expect(awaited(current('b', ONLY))).toBeNull();
});

test('a host uses the helper image exactly when Docker lacks the stack that it needs', () => {
  for (const keys of [[], ['x64'], ['x64/trixie'], ['x64', 'x64/trixie']])
    for (const present of [[], [DEFAULT_STACK], [NEWEST_STACK], [DEFAULT_STACK, NEWEST_STACK]]) {
      const view = cluster({ stacks: new Map(keys.map((key) => [key, { blob: BLOB }])) });
      const plan = planOpening(view, true, { arch: 'x64', present, usesDocker: false });
      expect(plan.opensWithHelpers).toBe(!present.includes(hostStack(view, plan.host)));
    }
});

test('a host that could not build its stack is awaited once another is imported', () => {
  const view = cluster({ stacks: new Map([['x64', { blob: BLOB }]]) });
  const offline = current('a', { ...FAILED, helpersFailedFor: 'first' });
  expect(hostRuntimes(view, [offline])).toMatchObject([{ state: 'pending', restarts: true }]);
  expect(awaitedByBuild(view, [current('a', { ...FAILED, ...ONLY })], 'a' as PeerId)?.message).toContain(
    'installed',
  );
});

test('reports hosts that install the stack at different speeds once', () => {
  const view = cluster({ stacks: new Map([['x64/trixie', { blob: BLOB }]]) });
  const at = (name: string, percent: number) =>
    current(name, { ...ONLY, installing: `unpacking it, ${percent}%` });
  const found = runtimeProblems(view, hostRuntimes(view, [current('a', ONLY), at('b', 40), at('c', 60)]));
  expect(found).toHaveLength(1);
  expect(found[0]?.message).toMatch(/^Each of .* installed the stack \("b": unpacking it, 40%\)$/);
});

test('a new app may name the stack that its push will wait for', () => {
  const create = (view: View, docker: Partial<DockerFact>) => {
    const peers = [{ verdict: 'alive', facts: { ...current('a', docker).facts, stacks: [] } }];
    const localPeer = { self: 'a', view: () => view, peers: () => peers };
    return firstStack({ api: { localPeer } } as never, 'blog', 'debian-13');
  };
  expect(create(cluster(), ONLY).stack).toBe('debian-13');
  expect(() => create(cluster({ stackOrder: null }), {})).toThrow('no image');
  expect(() => create(cluster(), FAILED)).toThrow('no image');
});
