import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test, vi } from 'vitest';
import { answerKept, listReply } from '../../../agent/data/backups/kept/kept-service.ts';
import { FolderAges } from '../../../agent/data/lib/folder-ages.ts';
import { moveLive } from '../../../agent/data/volumes/live-move.ts';
import { verifyTarget } from '../../../agent/data/volumes/verify-move.ts';
import { VolumeCopying } from '../../../agent/data/volumes/volume-copying.ts';
import { VolumeFolders } from '../../../agent/data/volumes/volume-folders.ts';
import { testChores } from '../../helpers/chores.ts';
import { keepVolumes } from '../../../agent/data/volumes/keep-volumes.ts';
import { VolumeRestoring } from '../../../agent/data/volumes/volume-restoring.ts';
import { VolumeWork } from '../../../agent/data/volumes/volume-work.ts';
import type { PeerFacts, Verdict } from '../../../src/facts.ts';
import type { OpId, VolumeId } from '../../../src/ids.ts';
import { handOver } from '../../../src/ledger/volumes/decide-mirror.ts';
import type { Volume } from '../../../src/ledger/volumes/volume-types.ts';
import { withFollower } from '../../../src/data/roles/changes.ts';
import { planVolumes } from '../../../src/data/volumes/plan-volumes.ts';
import { FileBlobs } from '../../api/file-blobs.ts';
import { firstRoles } from '../../../src/ledger/volumes/roles.ts';
import {
  A,
  AT_A,
  AT_B,
  AT_C,
  B,
  IN_SYNC,
  mirrorWith,
  REF,
  testDir,
  VOLUME,
  volumeStage,
} from './volume-stage.ts';
import { restoreApp } from '../../ledger/builders.ts';
import type { Command } from '../../../src/ledger/command.ts';
import { mustBeSpare } from '../../../src/api/data/other-copy.ts';
import { volumesAtRisk } from '../../../src/data/volumes/plan-volumes.ts';
import { database, dynoTrashStage } from './dyno-trash-stage.ts';
import { dynoCopyId } from '../../../src/api/data/ended-data.ts';
import { leftDynos, sparedDynos } from '../../../agent/lib/spared-dynos.ts';
import { findFileSource, sourceIdOf } from '../../../src/api/files/file-sources.ts';

const DAY_MS = 86_400_000;
const LIVE = { volume: VOLUME, copy: AT_A.copy, state: 'live' } as const;
const FOLLOWED_BY_A = withFollower(firstRoles(AT_B), AT_A);
const fail = () => Promise.reject(new Error('It failed'));
const fill = async (dir: string) => writeFileSync(join(dir, 'file'), 'new');

/** Host A, whose volume has one file. */
async function host() {
  const [stage, dir] = [volumeStage(), await testDir()];
  const root = join(dir, 'volumes');
  const live = join(root, `${VOLUME}.${AT_A.copy}`);
  for (const each of [live, join(dir, 'blobs')]) mkdirSync(each, { recursive: true });
  writeFileSync(join(live, 'file'), 'old');
  const folders = await VolumeFolders.open(root);
  const round = vi.fn(async (_isStopped: boolean) => {});
  const verifyCopy = vi.fn(async () => {});
  const parts = {
    ...stage.parts,
    folders,
    blobs: new FileBlobs(join(dir, 'blobs')),
    stored: async () => {},
    send: async () => {},
    onlineBackup: async () => null,
    isUsed: (): boolean => false,
    oneOffWith: (): object | null => null,
    outwaitJobs: () => Promise.resolve(new DisposableStack()),
    mirrorEngine: { held: (): object[] => [] },
    mirrors: {
      barFailover: async (): Promise<boolean> => true,
      prepare: async () => {},
      verifierOf: () => ({ verifyCopy }),
      feed: () => ({
        round,
        sentBytes: () => 0,
        progress: () => null,
        [Symbol.asyncDispose]: async () => {},
      }),
    },
  };
  const work = new VolumeWork(parts as never, () => {});
  const reconcile = async () => {
    const end = new AbortController();
    const chores = testChores({ closing: end.signal });
    keepVolumes({ ...parts, busy: work.busy, chores } as never);
    await chores.settled();
    end.abort();
  };
  return {
    ...stage,
    parts,
    dir,
    live,
    folders,
    work,
    round,
    verifyCopy,
    restores: new VolumeRestoring(parts, work),
    copying: new VolumeCopying(parts as never, work),
    move: () => moveLive(parts as never, work, [REF], B),
    content: () => readFileSync(join(folders.path(VOLUME, stage.volume().place.copy), 'file'), 'utf8'),
    count: (folder: string) => readdirSync(join(root, folder)).length,
    reconcile,
    sweepAfter: async (days: number) => {
      await folders.sweep(performance.now() - days * DAY_MS);
      // Only the sweep is under test.
      work.busy.add(VOLUME);
      await reconcile();
      work.busy.delete(VOLUME);
    },
  };
}
type Host = Awaited<ReturnType<typeof host>>;

test('a folder goes to the trash only once the op for that is on disk', async () => {
  const { ledger, parts, live, reconcile, count } = await host();
  ledger.run({ type: 'volume.destroy', ...REF });
  parts.stored = fail;
  await reconcile();
  expect(existsSync(live)).toBe(true);
  parts.stored = async () => {};
  await reconcile();
  expect([existsSync(live), count('.trash')]).toEqual([false, 1]);
});

test('a folder stays if work on its volume begins after the plan', async () => {
  const { work, ledger, parts, folders, reconcile } = await host();
  await folders.take(VOLUME, AT_B.copy, true);
  ledger.run({ type: 'volume.destroy', ...REF });
  parts.stored = async () => void work.busy.add(VOLUME);
  await reconcile();
  expect(folders.held()).toMatchObject([{ copy: AT_B.copy }]);
});

test('the folder of a writer that lost a failover becomes kept data, which goes only by its name', async () => {
  const { ledger, dir, folders, reconcile, count } = await host();
  const part = {
    ...REF,
    source: AT_A.copy,
    copy: AT_B.copy,
    handover: { cause: 'failover', asOf: 0 },
  } as const;
  ledger.run({ type: 'volume.handOver', to: B, parts: [part] });
  ledger.run({ type: 'volume.ready', ...REF, by: B, copy: AT_B.copy });
  await reconcile();
  expect([count('.trash'), count('.kept')]).toEqual([0, 1]);
  mkdirSync(await folders.keptPath(VOLUME, AT_C.copy));
  const list = async () => listReply.parse((await answerKept(dir, { do: 'list' })).reply);
  const [first, second] = await list();
  await answerKept(dir, { do: 'destroy', id: second!.id });
  expect(await list()).toEqual([first]);
});

test.for<[string, Partial<Volume>]>([
  ['the source of an unconfirmed move', { from: AT_A, ready: false }],
  ['the follower', { roles: FOLLOWED_BY_A }],
  ['the last complete follower', { roles: { ...withFollower(FOLLOWED_BY_A, AT_C), former: AT_A } }],
])('a folder stays while it is %s', ([, change]) => {
  expect(planVolumes(volumeStage().show({ place: AT_B, ...change }), A, [LIVE], new Set())).toEqual([]);
});

test('a folder that the ledger does not name stays if it is busy, just received, or of an unknown volume', () => {
  const view = volumeStage().show({ place: AT_B });
  expect(planVolumes(view, A, [LIVE], new Set())).toMatchObject([{ tag: 'discard' }]);
  expect(planVolumes(view, A, [LIVE], new Set([VOLUME]))).toEqual([]);
  expect(
    planVolumes(
      view,
      A,
      [
        { ...LIVE, state: 'arrived' },
        { ...LIVE, volume: 'new' as VolumeId },
      ],
      new Set(),
    ),
  ).toEqual([]);
});

test.for([false, true])(
  "a former writer's folder becomes the live copy only if the new writer is ready: %s",
  (ready) => {
    const view = volumeStage().show({
      place: AT_B,
      from: AT_A,
      ready,
      handover: { cause: 'switch', at: 0 },
      mirror: mirrorWith(firstRoles(AT_B)),
    });
    expect(planVolumes(view, A, [LIVE], new Set())).toMatchObject(ready ? [{ tag: 'adopt', at: 0 }] : []);
  },
);

test('a host gives back a volume of which it has only an incomplete copy', async () => {
  const { ledger, parts, volume, reconcile } = await host();
  const [hold] = ledger.run({ type: 'volume.hold', ...REF, by: A, why: 'restore' });
  ledger.run({ type: 'volume.move', ...REF, by: A, hold: hold!.id, to: { ...AT_B, peer: A } });
  parts.mirrorEngine.held = () => [{ volume: VOLUME, copy: AT_B.copy, instant: {} }];
  Object.assign(parts.mirrorEngine, { take: fail });
  await reconcile();
  expect(volume().ready).toBe(false);
  parts.mirrorEngine.held = () => [{ volume: VOLUME, copy: AT_B.copy, instant: null }];
  await reconcile();
  expect(volume()).toMatchObject({ place: AT_A, ready: true });
});

test.for<{
  when: string;
  left: number;
  days?: number;
  facts?: Partial<PeerFacts>;
  verdict?: Verdict;
  change?: Partial<Volume>;
}>([
  { when: 'after a week', left: 0 },
  { when: 'within a week', left: 1, days: 6.9 },
  { when: 'while the writer is away', left: 1, verdict: 'unreachable' },
  { when: "while the writer's disk fails", left: 1, facts: { disk: { trouble: 'failing' } as never } },
  {
    when: 'while the database is damaged',
    left: 1,
    facts: { dynos: [{ app: REF.app, replica: { fault: 'damaged' } } as never] },
  },
  { when: 'until the live copy is verified', left: 1, change: { mirror: mirrorWith(FOLLOWED_BY_A) } },
])('the trash keeps $left of 1 folders $when', async ({ left, days = 7.1, facts, verdict, change }) => {
  const { show, report, folders, sweepAfter, count } = await host();
  mkdirSync(folders.replacedPath(VOLUME));
  show({ place: AT_B, ...change });
  report(B, facts, verdict);
  await sweepAfter(days);
  expect(count('.trash')).toBe(left);
});

test('a folder does not age before it appears', async () => {
  const ages = new FolderAges(join(await testDir(), 'ages'));
  await ages.advance(['old'], DAY_MS);
  expect([...(await ages.advance(['old', 'new'], 2 * DAY_MS)).values()]).toEqual([DAY_MS, 0]);
});

test.for<[string, number, number, (host: Host) => unknown]>([
  ['goes after a day', 1.1, 0, () => {}],
  ['stays for a day', 0.9, 1, () => {}],
  ['stays if the ledger names it', 1.1, 1, ({ show }) => show({ place: AT_B })],
  [
    'stays while a cluster is restored',
    1.1,
    1,
    ({ ledger }) => ledger.run({ type: 'app.destroy', app: REF.app }),
  ],
])('a received copy %s', async ([, days, left, arrange]) => {
  const here = await host();
  await here.folders.receive(VOLUME, AT_B.copy, fill);
  arrange(here);
  await here.sweepAfter(days);
  expect(here.count('.arrived')).toBe(left);
});

test("a follower's copy pushes only other followers of its volume out of the trash", async () => {
  const { dir, folders, count } = await host();
  for (const name of [`1-${VOLUME}.${AT_B.copy}`, '1-other.follower'])
    mkdirSync(join(dir, 'volumes/.trash', name));
  await folders.discardFollower(VOLUME, AT_A.copy);
  expect(count('.trash')).toBe(3);
});

describe.for<[string, (host: Host) => Promise<void>]>([
  ['a whole restore', ({ restores }) => restores.replaceAll(REF, '', fill)],
  [
    'the restore of a path',
    ({ restores }) => restores.replacePaths(REF, '', (dir) => fill(dir).then(() => ['file'])),
  ],
  ['a move', ({ move }) => move()],
])('%s', ([, change]) => {
  test.for<[string, string, (host: Host) => unknown]>([
    ['a dyno runs', 'did not stop', ({ parts }) => (parts.isUsed = () => true)],
    ['a one-off dyno runs', 'is using it', ({ parts }) => (parts.oneOffWith = () => REF)],
    [
      'the live copy may take over',
      'too few hosts',
      ({ parts }) => (parts.mirrors.barFailover = async () => false),
    ],
    ['the follower may take over', 'did not stop', ({ show }) => show({ roles: IN_SYNC })],
  ])('changes nothing while %s', async ([, message, arrange]) => {
    const here = await host();
    arrange(here);
    await expect(change(here)).rejects.toThrow(message);
    expect([here.volume().place, here.content()]).toEqual([AT_A, 'old']);
  });
});

test('a restore replaces nothing if its source fails at the end', async () => {
  const { restores, content } = await host();
  await expect(restores.replaceAll(REF, '', (dir) => fill(dir).then(fail))).rejects.toThrow('It failed');
  await expect(restores.replacePaths(REF, '', (dir) => fill(dir).then(fail))).rejects.toThrow('It failed');
  expect(content()).toBe('old');
});

test("a restore replaces no single file in a database server's data", async () => {
  const { restores, folders, content } = await host();
  writeFileSync(join(folders.path(VOLUME, AT_A.copy), 'PG_VERSION'), '15');
  const restoring = restores.replacePaths(REF, '', (dir) => fill(dir).then(() => ['file']));
  await expect(restoring).rejects.toThrow('would damage its database');
  expect(content()).toBe('old');
});

test('a restore that fails after its op keeps both copies, and is finished later', async () => {
  const { restores, folders, content, reconcile, count } = await host();
  vi.spyOn(folders, 'take').mockImplementationOnce(fail);
  await expect(restores.replaceAll(REF, '', fill)).rejects.toThrow('It failed');
  await reconcile();
  expect([content(), count('.trash')]).toEqual(['new', 1]);
});

test('work on a volume keeps its hold, and excludes other work', async () => {
  const { work, restores, volume, reconcile } = await host();
  const hold = await work.alone(REF, 'move', () =>
    work.held(REF, 'move', async () => {
      await expect(restores.replaceAll(REF, '', fill)).rejects.toThrow('already being copied');
      await reconcile();
      return volume().hold;
    }),
  );
  expect(hold).toBe('move');
});

test('a move hands over only a verified copy, after a last round with stopped dynos', async () => {
  const { move, round, verifyCopy, volume } = await host();
  verifyCopy.mockImplementationOnce(fail);
  await expect(move()).rejects.toThrow('It failed');
  round.mockImplementation(async (isStopped) => (isStopped && volume().hold === 'move' ? fail() : undefined));
  await expect(move()).rejects.toThrow('It failed');
  expect(volume().place).toEqual(AT_A);
  round.mockResolvedValue();
  await move();
  expect(volume().place.peer).toBe(B);
});

test('the ledger refuses a handover under another hold, from another copy, or to a used one', () => {
  const { ledger } = volumeStage();
  const hold = ledger.run({ type: 'volume.hold', ...REF, by: A, why: 'move' })[0]!.id;
  const part = { ...REF, source: AT_A.copy, copy: AT_B.copy, hold, handover: { cause: 'switch' } } as const;
  for (const change of [{ hold: 'ended' as OpId }, { source: AT_C.copy }, { copy: AT_A.copy }])
    expect(() =>
      handOver(ledger.fold, { type: 'volume.handOver', to: B, parts: [{ ...part, ...change }] }),
    ).toThrow('Cannot move');
});

test('neither a move nor a backup is recorded unless the other host has the archive', async () => {
  const { ledger, parts, copying, volume } = await host();
  // Only a database server's volume is packed for a move.
  const wish = { engine: 'redis', isOn: true, peer: null, secret: Uint8Array.of(1) } as const;
  ledger.run({ type: 'volume.replicate', ...REF, wish });
  ledger.run({ type: 'volume.roles', ...REF, base: 'created', roles: firstRoles(AT_A) });
  Object.assign(parts, { send: fail });
  await expect(copying.move(REF, B)).rejects.toThrow('It failed');
  await expect(copying.store(REF, B)).rejects.toThrow('It failed');
  expect([volume().place, ledger.app().backups.size]).toEqual([AT_A, 0]);
});

test('a stored backup outlives its restore, and the end of a download with the same bytes', async () => {
  const { ledger, parts, copying } = await host();
  const backup = await copying.store(REF, A);
  const { archive } = ledger.app().backups.get(backup)!;
  await copying.restore(REF, archive, []);
  await copying.drop(archive);
  expect(parts.blobs.has(archive)).toBe(true);
});

test.for([
  { isSwap: true, draining: false },
  { isSwap: false, draining: true },
])(
  'a failed verification ends a move, unless the host is in a hurry and keeps its files: %o',
  async ({ isSwap, draining }) => {
    const { parts, work, show, report, verifyCopy } = await host();
    show(isSwap ? { mirror: mirrorWith() } : {});
    report(A, { draining });
    verifyCopy.mockImplementation(fail);
    await expect(
      verifyTarget(parts as never, work, { ...REF, source: AT_A.copy, copy: AT_B.copy }),
    ).rejects.toThrow('It failed');
  },
);

test("a destroyed app's files return with it, and only a purge erases them early", async () => {
  const { ledger, reconcile, count, content, volume } = await host();
  const after = async (command: Command) => {
    ledger.run(command);
    await reconcile();
    return count('.trash');
  };
  expect(await after({ type: 'app.destroy', app: REF.app })).toBe(1);
  expect(await after(restoreApp(ledger.app()))).toBe(0);
  expect([content(), volume().hold]).toEqual(['old', null]);
  expect(await after({ type: 'app.destroy', app: REF.app })).toBe(1);
  expect(await after({ type: 'app.purge', apps: [REF.app] })).toBe(0);
});

test('files that the destroyer of an app did not know of return with it, and outlast a purge', async () => {
  const { ledger, folders, reconcile, count, content } = await host();
  const destroy = async () => {
    ledger.write({ kind: 'app.destroy', app: REF.app, copies: [AT_B.copy] });
    await reconcile();
    expect([count('.trash'), count('.kept')]).toEqual([0, 1]);
  };
  await destroy();
  ledger.run(restoreApp(ledger.app()));
  await reconcile();
  expect(content()).toBe('old');
  await destroy();
  await folders.erase(VOLUME);
  expect(count('.kept')).toBe(1);
});

test("older copies of a destroyed app's volume do not expire while its host is away and it can return", () => {
  const { ledger, parts } = volumeStage();
  ledger.run({ type: 'app.destroy', app: REF.app });
  expect(volumesAtRisk(ledger.view, parts.localPeer.peers(), ledger.wall)).toEqual([]);
  expect([6, 8].map((days) => volumesAtRisk(ledger.view, [], ledger.wall + days * DAY_MS))).toEqual([
    [VOLUME],
    [],
  ]);
});

test('the source of a move that a destruction interrupted cannot be deleted alone', () => {
  const { ledger, show } = volumeStage();
  ledger.run({ type: 'app.destroy', app: REF.app });
  const copy = { folder: `.trash/1-${VOLUME}.${AT_A.copy}` } as never;
  const check = (ready: boolean) => () =>
    mustBeSpare(show({ place: AT_B, from: AT_A, ready }), { peers: [], now: ledger.wall }, copy);
  expect(check(false)).toThrow('needs it');
  expect(check(true)).not.toThrow();
});

test('a removed host leaves a folder alone that its ledger no longer names', () => {
  const { view } = volumeStage().ledger;
  const plan = (state: string) =>
    planVolumes(
      { ...view, members: new Map([[B, { state }]]) } as never,
      B,
      [{ ...LIVE, copy: AT_B.copy }],
      new Set(),
    );
  expect([plan('member'), plan('removed')]).toMatchObject([[{ tag: 'discard' }], []]);
});

describe('the data of an ended dyno', () => {
  async function stageTrash() {
    const dir = await testDir();
    return { dir, ...(await dynoTrashStage(dir)) };
  }

  test('outlasts empty databases with more tables, and the files of one-off dynos', async () => {
    const { open, ran, copyOf, said } = await stageTrash();
    const trash = await open();
    await trash.take(ran(trash, 'before', { 'a.db': database() }));
    await trash.take(ran(trash, 'rows', { 'a.db': database('milk') }));
    for (const dyno of ['crash', 'cycle'])
      await trash.take(ran(trash, dyno, { 'a.db': database().repeat(2) }));
    await trash.take(ran(trash, 'run', { 'a.db': database('many more rows') }, { isOneOff: true }));
    expect(['before', 'rows', 'crash', 'cycle', 'run'].filter(copyOf)).toHaveLength(5);
    expect(readFileSync(join(copyOf('rows')!, 'files/app/a.db'), 'latin1')).toBe(database('milk'));
    const sumOf = (dyno: string) => JSON.parse(readFileSync(join(copyOf(dyno)!, 'note.json'), 'utf8')).sum;
    expect(new Set(['before', 'rows', 'crash', 'cycle'].map(sumOf)).size).toBe(3);
    expect(said.filter((line) => line.startsWith('Deleted the data'))).toEqual([]);
  });

  test('is spared until it is in the trash, through a failure and a restart', async () => {
    const { dir, open, ran, copyOf, runtime } = await stageTrash();
    const failing = await open({
      runtime: { ...runtime, leftFiles: async () => () => Promise.reject(new Error('EIO')) },
    });
    const dyno = ran(failing, 'old', { 'a.db': database('milk') });
    await expect(failing.take(dyno)).rejects.toThrow('EIO');
    await expect.poll(() => sparedDynos(dir)).toEqual(new Set([dyno]));
    await (await open()).take(dyno);
    expect([copyOf(dyno) !== undefined, await sparedDynos(dir)]).toEqual([true, new Set()]);
  });

  test('is read only once the dyno has exited', async () => {
    const { open, ran, copyOf, runtime } = await stageTrash();
    let asked = 0;
    const leftFiles: typeof runtime.leftFiles = async (dyno) => {
      if ((asked += 1) > 1) return runtime.leftFiles!(dyno);
      ran(trash, dyno, { 'a.db-wal': 'last rows' });
      return null;
    };
    const trash = await open({ runtime: { ...runtime, leftFiles } });
    await trash.take(ran(trash, 'old', { 'a.db': database() }));
    expect(readdirSync(join(copyOf('old')!, 'files/app'))).toEqual(['a.db', 'a.db-wal']);
  });

  test("takes the disk's reserve only if it is small", async () => {
    const { open, ran, copyOf } = await stageTrash();
    const full = await open({ roomIn: async () => -1 });
    await full.take(ran(full, 'small', { 'a.db': database('milk') }));
    expect(readdirSync(join(copyOf('small')!, 'files/app'))).toEqual(['a.db']);
  });

  test.each(['room', 'a request', 'expiry'])(
    'stays in its dyno while it fits no copy, until %s',
    async (end) => {
      const { dir, open, ran, copyOf, folders } = await stageTrash();
      let room = -1;
      const first = await open({ roomIn: async () => room });
      const dyno = ran(first, 'large', {
        'storage/a.db': database('milk'),
        'storage/film': 'x'.repeat(17 * 2 ** 20),
      });
      await first.take(dyno);
      const { left } = await open({ roomIn: async () => room });
      await left.settle(dyno);
      const state = async () => [
        await leftDynos(dir),
        await sparedDynos(dir),
        existsSync(join(dir, 'dynos/large')),
      ];
      expect(await state()).toEqual([new Set([dyno]), new Set([dyno]), true]);
      expect(readdirSync(copyOf(dyno)!)).toEqual(['note.json']);
      if (end === 'room') room = 2 ** 30;
      if (end === 'expiry') for (const days of [0, 7]) await folders.sweep(days * 86_400_000);
      await (end === 'a request' ? left.fetch(dynoCopyId(dyno), 60_000) : left.settle(dyno));
      expect(await state()).toEqual([new Set(), new Set(), false]);
      const copy = copyOf(dyno);
      expect(copy && readdirSync(join(copy, 'files/app-storage'))).toEqual(
        end === 'expiry' ? undefined : ['a.db', 'film'],
      );
    },
  );

  test('stays with a destroyed app, and goes with a purged one', async () => {
    const { open, ran, copyOf, ledger } = await stageTrash();
    const trash = await open();
    await trash.take(ran(trash, 'old', { 'a.db': database() }));
    ledger.run({ type: 'app.destroy', app: REF.app });
    await trash.erase(REF.app);
    expect(copyOf('old')).toBeDefined();
    ledger.run({ type: 'app.purge', apps: [REF.app] });
    (await open()).start(testChores(), async () => {});
    await expect.poll(() => copyOf('old')).toBeUndefined();
  });

  test('belongs to its app, and expires after a week', async () => {
    const { open, ran, copyOf, folders, ledger } = await stageTrash();
    const trash = await open();
    await trash.take(ran(trash, 'old', { 'a.db': database() }));
    const id = sourceIdOf({ peer: 'ash' as never, folder: `.trash/${copyOf('old')!.split('/').at(-1)}` });
    const find = (text: string) => findFileSource(ledger.view, {} as never, text);
    expect(find(id)).toMatchObject({ kind: 'dyno', app: { id: REF.app } });
    expect([`${id}.deleting`, `${id}...`, `${id}./..`].map(find)).toEqual([undefined, undefined, undefined]);
    for (const days of [0, 6]) await folders.sweep(days * 86_400_000);
    expect(copyOf('old')).toBeDefined();
    await folders.sweep(7 * 86_400_000);
    expect(copyOf('old')).toBeUndefined();
  });
});
