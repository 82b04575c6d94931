import { expect, test } from 'vitest';
import { planProtection } from '../../../src/data/protection/plan-protection.ts';
import type { BackupSchedule } from '../../../src/ledger/backups/backup-types.ts';
import { DEFAULT_POLICY } from '../../../src/ledger/protection/policy.ts';
import { blobId, sealed } from '../../ledger/builders.ts';
import { app, Scene } from './scene.ts';

const GIB = 1024 ** 3;
const restic = { folder: 'data', sentBytes: 1 };

const ofPolicy = (scene: Scene) => scene.schedules.filter(({ isInherited }) => isInherited === true);
const gaps = (scene: Scene) => scene.plan().flatMap(({ tag, text }) => (tag === 'gap' ? text : []));

function record(scene: Scene, schedule: string, file: object): void {
  scene.now += 3_600_000;
  const whole = { name: 'kith-a', sha256: blobId(`${scene.now}`), bytes: GIB, passphrase: null, ...file };
  const outcome = { schedule, attempts: 1, peer: scene.id(0), at: scene.now, file: whole, error: null };
  scene.ledger.run({ type: 'backup.run', outcome });
}

function scheduleCluster(scene: Scene, change: Partial<BackupSchedule> = {}): void {
  const schedule = {
    id: 'c1c1c1c1',
    subject: { type: 'cluster' },
    target: { type: 'directory', peer: scene.id(0), path: '/mnt/usb' },
    cron: '@daily',
    zone: 'UTC',
    keep: 7,
    passphrase: sealed('secret'),
    repository: 'kith-the-cluster-abcdef.restic',
    isEnded: false,
  } as const;
  scene.ledger.run({ type: 'backup.schedule', schedule: { ...schedule, ...change } });
}

function backUpCluster(scene: Scene): void {
  const part = {
    id: blobId('part'),
    volume: scene.volume().id,
    peer: scene.id(0),
    at: 1,
    bytes: GIB,
    restic,
  };
  record(scene, 'c1c1c1c1', { snapshots: { repository: 'kith-the-cluster-abcdef.restic', list: [part] } });
}

/** One host, whose volume has grown beyond its disk since the policy's first backup. */
function outgrown(): { scene: Scene; first: BackupSchedule } {
  const scene = new Scene(1, ['data'], { ...DEFAULT_POLICY, keep: 2 });
  const first = scene.settle().schedules[0]!;
  record(scene, first.id, { name: first.repository, restic });
  scene.bytes = 1_000 * GIB;
  scene.backUp(first.id, 'No room');
  return { scene, first };
}

test('a backup that does not fit goes on, with advice, until a backup of the cluster has the volume', () => {
  const { scene, first } = outgrown();
  expect(ofPolicy(scene.settle())).toEqual([first]);
  expect(gaps(scene)).toEqual([expect.stringContaining('kith backups:schedule cluster --to /mnt/usb')]);
  scheduleCluster(scene);
  expect(ofPolicy(scene.settle())).toEqual([first]);
  backUpCluster(scene);
  expect(ofPolicy(scene.settle())).toEqual([]);
  expect(gaps(scene)).toEqual([expect.stringContaining("is only in the cluster's backups")]);
});

test('a backup that fails for another reason goes on beside that of the cluster', () => {
  const { scene, first } = outgrown();
  scheduleCluster(scene);
  backUpCluster(scene);
  scene.bytes = 2 * GIB;
  expect(ofPolicy(scene.settle())).toEqual([first]);
});

test('the backups of the ended schedule stay until the cluster has as many newer ones', () => {
  const { scene } = outgrown();
  scheduleCluster(scene);
  const expiries = [1, 2].map(() => {
    backUpCluster(scene);
    return scene
      .settle()
      .plan()
      .filter(({ tag }) => tag === 'expire').length;
  });
  expect(expiries).toEqual([0, 1]);
});

test.for([{ isEnded: true }, { without: [{ app, name: 'data' }] }])(
  "the schedule resumes in its repository if the growth fits, once the cluster's has %j",
  (change) => {
    const { scene, first } = outgrown();
    scheduleCluster(scene);
    backUpCluster(scene);
    scene.settle();
    scheduleCluster(scene, change);
    expect(ofPolicy(scene.settle())).toEqual([]);
    expect(gaps(scene)).toEqual([expect.stringContaining('USB disk')]);
    scene.bytes = 40 * GIB;
    expect(ofPolicy(scene.settle())).toMatchObject([{ id: first.id, repository: first.repository }]);
  },
);

test('a volume of unknown size counts with all that the disk of the volumes holds', () => {
  const scene = new Scene(1);
  scene.bytes = null;
  const disk = { freeMiB: 28_000, totalMiB: 32_000, volumesFreeMiB: 3_000_000, volumesTotalMiB: 4_000_000 };
  scene.facts[0] = { disk };
  expect(scene.settle().schedules).toEqual([]);
  expect(planProtection({ ...scene.sight, isMeasuring: () => true })).toMatchObject([{ tag: 'wait' }]);
});

test('backups stay on their host while the volume is a guest there', () => {
  const scene = new Scene(2).settle();
  expect(scene.schedules).toMatchObject([{ target: { peer: scene.id(1) } }]);
  const { view } = scene.ledger;
  const schedulesWithHome = (home: number): number => {
    const volume = scene.volume();
    const away = {
      ...volume,
      place: { ...volume.place, peer: scene.id(1) },
      home: { ...volume.home, peer: scene.id(home) },
    };
    const apps = new Map(view.apps).set(app, {
      ...scene.ledger.app(),
      volumes: new Map([[volume.id, away as never]]),
    });
    return planProtection({ ...scene.sight, view: { ...view, apps } }).filter(
      (each) => each.tag === 'write' && each.command.type === 'backup.schedule',
    ).length;
  };
  expect([schedulesWithHome(0), schedulesWithHome(1)]).toEqual([0, 2]);
});
