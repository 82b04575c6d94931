import { pino } from 'pino';
import { expect, onTestFinished, test, vi } from 'vitest';
import { isToShare, shareNow, shareStack } from '../../../agent/peer/share-stack.ts';
import { StackKeeper } from '../../../agent/deploys/stack/stack-keeper.ts';
import type { PeerFacts } from '../../../src/facts.ts';
import { STACK_IMAGE } from '../../../src/api/stack.ts';
import type { LocalPeer, PeerStatus } from '../../../src/interfaces/local-peer.ts';
import { FileBlobs } from '../../api/file-blobs.ts';
import { clusterWithApp, type TestPeer } from '../../ledger/builders.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { MemoryEngine } from './memory-engine.ts';
import { testChores } from '../../helpers/chores.ts';
import { HostSetbacks } from '../../../agent/monitoring/notifications/host-setbacks.ts';
import { PlatformError } from '../../../src/errors.ts';

function statusOf({ id }: TestPeer, facts: Partial<PeerFacts>): PeerStatus {
  return { peer: id, verdict: 'alive', facts: { peer: id, arch: 'x64', ...facts } } as PeerStatus;
}

function hostOf(peer: TestPeer, statuses: readonly PeerStatus[]): LocalPeer {
  return {
    self: peer.id,
    view: () => peer.view,
    peers: () => statuses,
    command: async (command) => {
      peer.run(command);
      return [];
    },
  } as Partial<LocalPeer> as LocalPeer;
}

test('the first peer with an Engine shares its stack image if the cluster has none', async () => {
  const [a, b] = clusterWithApp(2).toSorted((one, other) => (one.id < other.id ? -1 : 1));
  if (a === undefined || b === undefined) throw new Error('No peers');
  const withEngines = [a, b].map((peer) => statusOf(peer, { runtime: 'docker' }));
  expect([a, b].map((peer) => isToShare(hostOf(peer, withEngines)))).toEqual([true, false]);
  const onlyB = [statusOf(a, { runtime: 'process' }), statusOf(b, { runtime: 'docker' })];
  expect([a, b].map((peer) => isToShare(hostOf(peer, onlyB)))).toEqual([false, true]);

  await using dir = await tempDir('kith-stack-');
  const blobs = new FileBlobs(dir.path);
  const engine = new MemoryEngine();
  engine.images.set(STACK_IMAGE, { blob: null });
  const log = pino({ level: 'silent' });
  const connect = async () => engine;
  await using stack = new StackKeeper({
    image: STACK_IMAGE,
    arch: 'x64',
    blobs,
    holders: () => [],
    log,
    connect,
  });
  const localPeer = hostOf(a, withEngines);
  await shareNow({ localPeer, stack, blobs, others: () => [], log } as unknown as Parameters<
    typeof shareNow
  >[0]);
  const blob = a.view.stacks.get('x64')?.blob;
  expect(blob !== undefined && blobs.has(blob)).toBe(true);
  expect(engine.images.get(STACK_IMAGE)).toEqual({ blob });
  expect(isToShare(localPeer)).toBe(false);

  // Simulates `docker system prune -a`.
  engine.images.clear();
  await stack.prepare(a.view.stacks.get('x64') ?? null);
  expect(engine.images.get(STACK_IMAGE)).toEqual({ blob });
});

test('a failure to share stands before the doctor between attempts, six hours apart', async () => {
  await using dir = await tempDir('kith-stack-');
  const [peer] = clusterWithApp(1);
  if (peer === undefined) throw new Error('No peer');
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const log = pino({ level: 'silent' });
  const setbacks = new HostSetbacks(`${dir.path}/setbacks.json`, log);
  const blobs = new FileBlobs(dir.path);
  const share = vi
    .fn(async () => null)
    .mockRejectedValue(new PlatformError('unavailable', 'The disk is full'));
  const localPeer = hostOf(peer, [statusOf(peer, { runtime: 'docker' })]);
  shareStack({ localPeer, stack: { share }, blobs, others: () => [], chores: testChores({ setbacks }), log });
  const problemsAfter = async (hours: number): Promise<string[]> => {
    await vi.advanceTimersByTimeAsync(hours * 3_600_000);
    return setbacks.problems(peer.view, 'ash', []).map(({ message }) => message);
  };
  for (let hour = 0; hour < 9; hour += 1)
    expect(await problemsAfter(1)).toEqual([
      expect.stringMatching(/share the stack image.*The disk is full/),
    ]);
  expect(share).toHaveBeenCalledTimes(2);
  share.mockResolvedValue(null);
  expect(await problemsAfter(6)).toEqual([]);
});
