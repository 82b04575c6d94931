import { cpSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { askPeer } from '../../../agent/lib/peer-service/ask.ts';
import { serve } from '../../../agent/lib/peer-service/serve.ts';
import { rollbackError, tellCounts } from '../../../agent/data/live-copies/feed-counts.ts';
import { FeedLoop } from '../../../agent/data/live-copies/feed-loop.ts';
import { Lineages } from '../../../agent/data/live-copies/lineages.ts';
import { LostFolders } from '../../../agent/data/live-copies/lost-folders.ts';
import { MirrorKeepers } from '../../../agent/data/live-copies/mirror-keepers.ts';
import { mirrorService } from '../../../agent/data/live-copies/mirror-service.ts';
import { MirrorUpkeep } from '../../../agent/data/live-copies/mirror-upkeep.ts';
import { AgentMirrors } from '../../../agent/data/live-copies/mirrors.ts';
import { RollbackGuard } from '../../../agent/data/live-copies/rollback-guard.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { DynoId, OpId, PeerId, VolumeId } from '../../../src/ids.ts';
import type { HeldMirror, MirrorFeed } from '../../../src/interfaces/mirrors.ts';
import type { Work } from '../../../src/interfaces/setbacks.ts';
import type { Volume } from '../../../src/ledger/volumes/volume-types.ts';
import { admitsFeed, needOf } from '../../../src/data/live-copies/held-mirrors.ts';
import { areCountsFrozen, contains, inheritsLineage } from '../../../src/data/live-copies/lineage.ts';
import { mirrorWorldOf } from '../../../src/peer/mirror-world.ts';
import { withFollower } from '../../../src/data/roles/changes.ts';
import { TestPeer } from '../../ledger/builders.ts';
import { Bench } from '../../peer/builders.ts';
import {
  A,
  AT_A,
  AT_B,
  AT_C,
  AUTO,
  B,
  C,
  IN_SYNC,
  mirrorWith,
  REF,
  testDir,
  twoMeshes,
  VOLUME,
  volumeStage,
} from '../volumes/volume-stage.ts';

const HELD: HeldMirror = {
  volume: VOLUME,
  copy: AT_B.copy,
  isFed: false,
  instant: { source: AT_A.copy, ageMs: 10_000, isMeasured: true },
};
const PART = { volume: VOLUME, source: AT_A.copy };
const REPLACED = mirrorWith(withFollower(IN_SYNC, AT_C));
const { state } = new Bench(1);
const upTo = (count: number) => [{ source: AT_A.copy, to: B, count }];

/** B holds a live copy. C has its successor, which is verified and newer. */
function replaced({
  ageSeconds = 5,
  verifiedAt = 1,
  damaged = [],
}: { ageSeconds?: number; verifiedAt?: number | null; damaged?: object[] } = {}) {
  const stage = volumeStage(B);
  stage.show({ mirror: REPLACED });
  stage.report(A, {
    mirrors: { [VOLUME]: { copy: AT_C.copy, verification: { verifiedAt, damaged } as never } },
  });
  stage.report(C, { mirrors: { [VOLUME]: { copy: AT_C.copy, ageSeconds } } });
  const { localPeer } = stage.parts;
  return {
    ...stage,
    need: (held: Partial<HeldMirror> = {}) =>
      needOf(localPeer.view(), localPeer.peers(), B, { ...HELD, ...held }),
  };
}

async function holder(self = B, held = () => [HELD]) {
  const [stage, dir, [there, mesh]] = [replaced(), await testDir(), twoMeshes()];
  const done: string[] = [];
  const parts = {
    ...stage.parts,
    localPeer: Object.assign(stage.parts.localPeer, { self }),
    mesh,
    dir,
    self,
    countsDir: dir,
    engine: { held, verifierOf: () => undefined, drop: async () => void done.push('deleted') },
    folders: { held: () => [] },
    setAside: async () => void done.push('kept'),
    lostFolders: new LostFolders({ ...stage.parts, dir: join(dir, 'notes'), folderOf: () => dir }),
    state: () => ({ ...state, self, fold: stage.ledger.fold }),
    admits: (): boolean => true,
    inherits: () => true,
    report: () => {},
    uptime: () => 0,
    heldChanges: () => 0,
  };
  const guard = new RollbackGuard(parts as never);
  await guard.findRollback(A, [{ ...PART, count: 5, lineage: [] }]);
  const mirrors = new AgentMirrors(parts as never);
  mirrors.serve();
  const wait = async (seconds: number) => {
    if (!vi.isFakeTimers()) {
      vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
      onTestFinished(() => void vi.useRealTimers());
      mirrors.start();
    }
    await vi.advanceTimersByTimeAsync(seconds * 1_000);
    await parts.chores.settled();
  };
  return { ...stage, parts, there, guard, mirrors, done, wait };
}

describe('a live copy stays', () => {
  test.each(['removal', 'disk'])(
    'while its app is in the trash, and the writer is lost by its %s',
    (loss) => {
      const { ledger, parts, report } = volumeStage(B);
      ledger.run({ type: 'app.destroy', app: REF.app });
      const members = new Map(ledger.view.members);
      const needAfter = (days: number) =>
        needOf(
          { ...ledger.view, members },
          parts.localPeer.peers(),
          B,
          HELD,
          ledger.wall + days * 86_400_000,
        );
      expect(needAfter(0)).toBe('none');
      if (loss === 'removal') members.set(A, { ...members.get(A), state: 'removed' } as never);
      else report(A, { disk: { trouble: 'failing' } as never });
      expect([needAfter(6), needAfter(8)]).toEqual(['needed', 'none']);
    },
  );

  test('until its successor is verified, whole and as new', () => {
    const successors = [{}, { verifiedAt: null }, { damaged: [{}] }, { ageSeconds: 15 }];
    expect(successors.map((each) => replaced(each).need())).toEqual(['spare', 'needed', 'needed', 'needed']);
  });

  test.for<[string, Partial<Volume>, Partial<HeldMirror>?]>([
    ['while it is fed', {}, { isFed: true }],
    ['while its volume is unknown', {}, { volume: 'new' as VolumeId }],
    ['until a move is confirmed', { ready: false }],
    ['during a move', { hold: 'move' }],
    ['while the roles name it', { mirror: mirrorWith() }, { instant: null }],
  ])('%s', ([, change, held]) => {
    const { show, need } = replaced();
    show({ mirror: REPLACED, ...change });
    expect(need(held)).toBe('needed');
  });

  test('while the writer is away, even if it is incomplete', () => {
    const { report, need } = replaced();
    report(A, {}, 'down');
    expect(need({ instant: null })).toBe('needed');
  });

  test.for([
    ['for good while it is needed', { mirror: mirrorWith() }, [0, 0, 0]],
    ['for an hour after an interrupted move', {}, [0, 0, 1]],
  ] as const)('%s', async ([, change, deletions]) => {
    const { wait, show, done } = await holder();
    show(change);
    const counts: number[] = [];
    for (const seconds of [60, 3_500, 50]) {
      await wait(seconds);
      counts.push(done.length);
    }
    expect(counts).toEqual(deletions);
  });
});

test.for<
  [string, (stage: Pick<ReturnType<typeof replaced>, 'report'>) => unknown, string[], Partial<Volume>?]
>([
  ['is deleted if the writer has all its rounds', () => upTo(5), ['deleted']],
  ['is kept if the writer lacks a round', () => upTo(4), ['kept']],
  [
    'is kept if the writer has gone back',
    () => Promise.reject(new PlatformError('conflict', 'Older')),
    ['kept'],
  ],
  ['is kept if a backup came to its host', () => upTo(5), ['kept'], { place: { peer: B, copy: 'restored' } }],
  ['stays if the writer does not answer', () => Promise.reject(new PlatformError('unavailable', 'Away')), []],
  ['stays if its successor is lost meanwhile', ({ report }) => report(C, {}, 'down'), []],
])('a replaced live copy %s', async ([, answer, outcome, change]) => {
  const stage = await holder();
  serve(stage.there, mirrorService, (request) => {
    expect(request).toMatchObject({ do: 'reached', count: 5 });
    return answer(stage);
  });
  stage.show({ mirror: mirrorWith() });
  await stage.wait(3);
  stage.show({ mirror: REPLACED, ...change });
  await stage.wait(3);
  expect(stage.done).toEqual(outcome);
});

test('a live copy that cannot be deleted stays a failure while another one goes', async () => {
  let held = [HELD, { ...HELD, volume: 'other' as VolumeId, copy: 'other' }];
  const { parts, show, wait } = await holder(B, () => held);
  show(
    {},
    { volumes: new Map(), destroyedVolumes: new Map(held.map(({ volume }) => [volume, {} as never])) },
  );
  const failing = new Set<string>();
  Object.assign(parts.setbacks, {
    failed: ({ key }: Work) => failing.add(key),
    succeeded: ({ key }: Work) => failing.delete(key),
  });
  const drop = async (volume: VolumeId) => {
    if (volume === VOLUME) throw new Error('The disk fails');
    held = [HELD];
  };
  Object.assign(parts.engine, { drop });
  await wait(40);
  expect([held, [...failing]]).toEqual([[HELD], [`volume/${VOLUME}/delete a former live copy of`]]);
  held = [];
  await wait(5);
  expect([...failing]).toEqual([]);
});

test("the policy's live copy is kept if an empty volume replaces its lost one", async () => {
  const { ledger, parts, wait, done } = await holder();
  ledger.run({ type: 'volume.mirror', ...REF, wish: { ...AUTO, inherits: 'all' } });
  const heir = new TestPeer(1);
  heir.receive(ledger.ops);
  heir.run({ type: 'member.remove', peer: A, force: true });
  heir.run({
    type: 'volume.create',
    ...REF,
    volume: VOLUME.replace('1', '2') as VolumeId,
    name: 'data',
    place: AT_C,
  });
  ledger.fold = heir.fold;
  Object.assign(parts.localPeer, { view: () => heir.view });
  await wait(40);
  expect(done).toEqual(['kept']);
});

test('a writer vouches only for rounds that its present copy has', async () => {
  const { there } = await holder(A);
  const ask = (change: object) =>
    askPeer(there, B, mirrorService, { do: 'reached', ...PART, count: 0, ...change }, { withinMs: 60_000 });
  await ask({});
  await expect(ask({ count: 1 })).rejects.toMatchObject({ code: 'conflict' });
  await expect(ask({ source: 'former' })).rejects.toThrow('has moved');
});

test('a holder refuses a lower count, and any count from a former writer', async () => {
  const { parts, there } = await holder();
  const tell = (count: number) => tellCounts(there, B, [{ ...PART, count, lineage: [] }], parts.closing);
  for (const count of [4, 4]) await expect(tell(count)).rejects.toMatchObject({ code: 'conflict' });
  await tell(5);
  parts.admits = () => false;
  await expect(tell(6)).rejects.toThrow('does not expect');
});

test("only the writer's present copy may feed, and not before the former folder has become the live copy", () => {
  const view = volumeStage().show({ from: AT_B, handover: { cause: 'switch', at: 0 }, mirror: mirrorWith() });
  expect([
    admitsFeed(view, A, PART, []),
    admitsFeed(view, C, PART, []),
    admitsFeed(view, A, { ...PART, source: 'former' }, []),
    admitsFeed(view, A, PART, [AT_B]),
  ]).toEqual([true, false, false, false]);
});

test.for([
  [upTo(5), []],
  [upTo(4), ['kept']],
  [[], ['kept']],
] as const)(
  'files from a new writer replace a live copy only if they have its last round: %#',
  async ([lineage, outcome]) => {
    const { guard, done } = await holder();
    await guard.findRollback(C, [{ volume: VOLUME, source: AT_C.copy, count: 0, lineage }]);
    expect(done).toEqual(outcome);
  },
);

test('a live copy stays in place beside a writer without files, and is kept when another writer comes', async () => {
  const { guard, done } = await holder();
  await guard.findRollback(A, [{ ...PART, count: 0 }]);
  await guard.keepNewer(VOLUME, PART.source);
  expect(done).toEqual([]);
  await guard.findRollback(C, [{ volume: VOLUME, source: AT_C.copy, count: 0 }]);
  expect(done).toEqual(['kept']);
});

test.for(['', '\0\0', 'null'])('a live copy whose count is %j is never overwritten', async (text) => {
  const { parts, done } = await holder();
  writeFileSync(join(parts.dir, `${VOLUME}.from.${A}`), text);
  const guard = new RollbackGuard(parts as never);
  expect(await guard.findRollback(A, [{ ...PART, count: 0 }])).toBe(VOLUME);
  expect([done, guard.heldPosition(VOLUME, A)]).toEqual([[], 0]);
  for (const count of [3, 4]) expect(await guard.findRollback(A, [{ ...PART, count }])).toBeNull();
  expect([done, guard.heldPosition(VOLUME, A)]).toEqual([['kept'], 4]);
});

test('a writer with a damaged count does not claim that its files are older', async () => {
  const { parts, guard, ledger } = await holder();
  writeFileSync(join(parts.dir, `${VOLUME}.to.${B}`), '');
  const writer = new RollbackGuard({
    ...parts,
    self: A,
    engine: { feed: () => ({}) },
    async tell(_to: PeerId, counts: never) {
      if ((await guard.findRollback(A, counts)) !== null) throw rollbackError(ledger.view, A, VOLUME);
    },
  } as never);
  const feed = writer.feed(B, [{ ...PART, copy: AT_B.copy, folder: parts.dir }]);
  await expect(feed.round({ signal: parts.closing })).rejects.toThrow('cannot tell which side is newer');
});

test('a holder does not count a round before it has arrived', async () => {
  const { guard } = await holder();
  await guard.findRollback(A, [{ ...PART, count: 9, isBeforeRound: true }]);
  expect(guard.heldPosition(VOLUME, A)).toBe(5);
});

test.for([false, true])(
  'files carry earlier rounds only if they succeed the live copy: %s',
  async (inherits) => {
    const { parts } = await holder();
    const lineages = new Lineages({ ...parts, inherits: () => inherits }, async () => 5);
    expect(contains(await lineages.show({ volume: VOLUME, source: AT_B.copy, to: C }), upTo(5))).toBe(
      inherits,
    );
  },
);

test('a recovery inherits no rounds, a move freezes them, and a damaged note of them protects the copy', async () => {
  const { parts, volume } = await holder();
  expect(inheritsLineage({ ...volume(), from: AT_C })).toBe(false);
  expect([
    areCountsFrozen({ ...volume(), hold: 'move' }, AT_A.copy),
    areCountsFrozen(volume(), 'former'),
  ]).toEqual([true, true]);
  for (const text of ['{', '']) {
    writeFileSync(join(parts.dir, `${VOLUME}.lineage`), text);
    expect(await new Lineages(parts, async () => 5).isAhead(VOLUME, upTo(5))).toBe(true);
  }
});

test.for<[string, (disk: string, image: string) => void, PeerId[]]>([
  ['was emptied', (disk) => rmSync(join(disk, 'data/file')), [B, C]],
  ['vanished', (disk) => rmSync(join(disk, 'data'), { recursive: true }), [B, C]],
  ['went back to a disk image', (disk, image) => cpSync(image, disk, { recursive: true }), [B, B]],
])('a writer sends no round after its folder %s', async ([, lose, targets]) => {
  const [{ parts, guard }, disk, image] = [await holder(), await testDir(), await testDir()];
  const folder = join(disk, 'data');
  const round = vi.fn(async ({ onProgress }: Parameters<MirrorFeed['round']>[0]) => onProgress?.(1));
  /** One run of the writer's agent, in which the app writes a file. */
  const send = async (to: PeerId) => {
    const lostFolders = new LostFolders({ ...parts, dir: join(disk, 'notes'), folderOf: () => folder });
    await lostFolders.load();
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, 'file'), '');
    const writer = new RollbackGuard({
      ...parts,
      self: A,
      dir: disk,
      lostFolders,
      engine: { feed: () => ({ round }) } as never,
      isFrozen: () => false,
      async tell(peer, counts) {
        if (peer === B && (await guard.findRollback(A, counts)) !== null)
          throw new PlatformError('conflict', 'Older');
      },
    });
    await writer.feed(to, [{ ...PART, copy: AT_B.copy, folder }]).round({ signal: parts.closing });
  };
  writeFileSync(join(disk, `${VOLUME}.to.${B}`), '5');
  cpSync(disk, image, { recursive: true });
  await send(B);
  lose(disk, image);
  for (const to of targets) await expect(send(to)).rejects.toThrow('Older');
  expect(round).toHaveBeenCalledOnce();
});

test("a move's last round begins after its request, and a live copy is as old as the start of its last good round", async () => {
  using clock = vi.spyOn(performance, 'now').mockReturnValue(0);
  const first = Promise.withResolvers<object>();
  const round = vi.fn().mockReturnValueOnce(first.promise).mockRejectedValue(new Error('Cut off'));
  const loop = new FeedLoop({ to: B, parts: [] }, volumeStage().parts.log, () => Promise.resolve(0));
  const running = loop.run(() => ({ round, [Symbol.asyncDispose]: async () => {} }));
  const last = loop.round(true).catch(String);
  clock.mockReturnValue(5_000);
  first.resolve({ restMs: 1 });
  const outcome = await last;
  loop.end();
  await running;
  expect([outcome, loop.ageMs]).toEqual([expect.stringContaining('Cut off'), 5_000]);
  expect(round.mock.calls[1]).toMatchObject([{ isStopped: true }]);
});

test('an incomplete live copy is not promoted', async () => {
  const { show, mirrors } = await holder(B, () => [{ ...HELD, instant: null }]);
  show({ mirror: mirrorWith() });
  await expect(mirrors.promote(REF)).rejects.toThrow('is not complete');
});

test('a failover is barred only by a vote under this very hold, and votes from before a move do not count', async () => {
  const { parts, guard, mirrors } = await holder(A);
  expect(new MirrorKeepers(parts as never, {} as never, guard).of(VOLUME, 'earlier')).toBeUndefined();
  const keeper = { state: { safeUnder: 'first' }, when: async (condition: () => boolean) => condition() };
  using _ = vi.spyOn(MirrorKeepers.prototype, 'of').mockReturnValue(keeper as never);
  expect(
    await Array.fromAsync(['first', 'second'] as OpId[], (hold) => mirrors.barFailover(VOLUME, hold)),
  ).toEqual([true, false]);
});

test('a replaced live copy is kept if its writer has ever shown older files', async () => {
  const { parts, there, show, wait, done } = await holder();
  serve(there, mirrorService, () => upTo(5));
  await expect(tellCounts(there, B, [{ ...PART, count: 4 }], parts.closing)).rejects.toThrow('older');
  for (const mirror of [mirrorWith(), REPLACED]) {
    show({ mirror });
    await wait(3);
  }
  await parts.tasks.settled();
  expect(done).toEqual(['kept']);
});

test('a writer that has lost its folder vouches for no round, not even an inherited one', async () => {
  const [{ parts }, path] = [await holder(), await testDir()];
  const lostFolders = new LostFolders({ ...parts, folderOf: () => join(path, 'vanished') });
  const guard = new RollbackGuard({ ...parts, lostFolders } as never);
  const folder = { volume: VOLUME, source: AT_B.copy, to: C };
  expect([await guard.hasReached(folder, 0), await guard.lineages.show(folder)]).toEqual([false, []]);
});

test('during a move, only the last round raises a count', async () => {
  const { parts } = await holder(A);
  const round = async ({ onProgress }: Parameters<MirrorFeed['round']>[0]) => onProgress?.(1);
  const guard = new RollbackGuard({
    ...parts,
    engine: { feed: () => ({ round }) } as never,
    isFrozen: () => true,
    tell: async () => {},
  });
  const feed = guard.feed(B, [{ ...PART, copy: AT_B.copy, folder: parts.dir }]);
  for (const isStopped of [false, true]) {
    await feed.round({ signal: parts.closing, isStopped });
    expect(guard.fedPosition(AT_B.copy)).toBe(isStopped ? 2 : null);
  }
});

test("voters trust neither the age of another copy's files, nor an age by the wall clock, nor unguarded dynos", () => {
  const view = volumeStage().show({ mirror: mirrorWith() });
  const app = view.apps.get(REF.app)!;
  const oneOffMounts = new Map([['run' as DynoId, [{ volume: VOLUME, copy: AT_A.copy }]]]);
  const worldWith = (change: object) =>
    mirrorWorldOf(
      { ...state, oneOffMounts, fold: { ...state.fold, view } },
      { app, volume: app.volumes.get(VOLUME)! },
      {
        held: () => [{ ...HELD, isDamaged: true, instant: { ...HELD.instant, ...change } }],
        isBehind: (source: string) => source === AT_A.copy,
      } as never,
    );
  expect(
    [{}, { source: 'former' }, { isMeasured: false }].map((change) => worldWith(change).heldAgeMs()),
  ).toEqual([10_000, Infinity, null]);
  const world = worldWith({});
  expect([world.areWritersLeased(), world.isHeldDamaged(), world.isWriterBehind()]).toEqual([
    false,
    true,
    true,
  ]);
});

test('verification takes one step a second, however many rounds arrive for other volumes', async () => {
  const { parts, wait } = await holder(A, () => []);
  const step = vi.fn(async () => {});
  const verifier = { hasWork: true, fact: { isRunning: true }, step, joinIn() {} };
  parts.engine.verifierOf = () => verifier as never;
  const upkeep = new MirrorUpkeep(parts as never, { find() {} } as never, { start() {} } as never);
  await wait(0);
  upkeep.start();
  for (let round = 0; round < 40; round += 1) {
    upkeep.wake();
    await wait(0.25);
  }
  expect(step).toHaveBeenCalledTimes(11);
});
