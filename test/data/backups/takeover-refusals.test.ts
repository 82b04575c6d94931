import { expect, test } from 'vitest';
import { copyResource } from '../../../src/api/data/copy.ts';
import { mustNotBeRemoved } from '../../../agent/data/backups/backup-service.ts';
import { keptWarnings } from '../../../src/api/hosts/kept-warnings.ts';
import { foldEffects } from '../../../src/api/monitoring/fold-effects.ts';
import { backupWarnings } from '../../../src/data/backups/backup-warnings.ts';
import { runningAlone, takeoverEvidence } from '../../../src/data/backups/takeover-evidence.ts';
import { planProtection } from '../../../src/data/protection/plan-protection.ts';
import { copiesOf, isSaved } from '../../../src/ledger/backups/copies.ts';
import { hostOfTarget } from '../../../src/ledger/backups/describe-backup.ts';
import { mirrorOf } from '../../../src/ledger/volumes/holders.ts';
import { doctorResource } from '../../../src/monitoring/problems/doctor.ts';
import { problem } from '../../../src/monitoring/problems/problem.ts';
import { EXAMPLES } from '../../monitoring/problems/examples.ts';
import { alarmsAbout, sightOf } from '../../monitoring/problems/sights.ts';
import { app, Scene } from '../protection/scene.ts';
import type { SignsOfLife } from '../../../src/interfaces/old-hosts.ts';
import { type ProcessType, slotKey } from '../../../src/ids.ts';

const RUNNING = { isOn: true, obeys: true, apps: [app] };

/** Host 0 has the volume, and host 1 its live copy. */
function outage(hosts: number, off: readonly number[]): Scene {
  const scene = new Scene(hosts);
  scene.replicate({ peer: scene.id(1) });
  const volume = scene.settle().volume();
  const fact = { copy: mirrorOf(volume)!.copy, ageSeconds: 5 };
  scene.facts[1] = { mirrors: { [volume.id]: fact } };
  for (const host of off) scene.off.add(host);
  return scene;
}

const evidenceIn = (scene: Scene, look?: SignsOfLife) =>
  takeoverEvidence(scene.ledger.view, scene.peers, { tag: 'takeover', host: scene.id(0) }, look);

const sightIn = (scene: Scene, look?: SignsOfLife) =>
  sightOf(scene.ledger.view, scene.peers, {
    self: scene.id(1),
    now: scene.now,
    unplaced: [
      {
        slot: slotKey(app, 'web' as ProcessType, 1),
        tag: 'volume',
        reason: 'Run `kith volumes:recover`',
        peers: [scene.id(0)],
      },
    ],
    looks: new Map(look && [[scene.id(0), look]]),
  });

const findingsIn = (scene: Scene, look?: SignsOfLife) =>
  foldEffects(doctorResource(sightIn(scene, look), []).problems);

test.each([
  [2, [0], false],
  [3, [0], false],
  [3, [0, 2], true],
  [4, [0, 2], true],
  [5, [0, 2], false],
  [5, [2, 3, 4], false],
])(
  'with %i hosts, of which %j are silent, a takeover from the first needs force: %s',
  (hosts, off, isCutOff) => {
    const { warnings, refusal } = evidenceIn(outage(hosts, off));
    expect(warnings.join().includes('the one that is cut off')).toBe(isCutOff);
    expect(refusal !== null).toBe(isCutOff);
  },
);

test('promises to stop the old apps only if their router can', () => {
  const said = (look: SignsOfLife) => evidenceIn(outage(2, [0]), look).warnings.join();
  expect(said(RUNNING)).toMatch(/still runs ".+loses nothing.+Kith first stops/);
  expect(said({ ...RUNNING, obeys: false })).toMatch(/takes no order.+switch it off/);
  expect(said({ isOn: false, obeys: false, apps: [] })).toMatch(/^Make sure/);
});

test('promises no stop on a host for which no data waits', () => {
  const scene = outage(2, [1]);
  const step = { tag: 'takeover', host: scene.id(1) } as const;
  expect(takeoverEvidence(scene.ledger.view, scene.peers, step, RUNNING).warnings.join()).toMatch(
    /loses nothing$/,
  );
});

test('a removal names kept data with the command that saves it', () => {
  const scene = outage(2, []);
  const [peer, folder] = [scene.id(1), `.kept/1-${scene.volume().id}.a`];
  const copy = { kind: 'disk', id: 'abc', peer, folder, path: folder, engine: null } as const;
  expect(keptWarnings(scene.ledger.view, peer, [copy]).join()).toMatch(
    /kept data of ".+backups:download abc/,
  );
  expect(keptWarnings(scene.ledger.view, peer, null).join()).toMatch(/kept data\. After.+only on its disk/);
});

test('ending failover overrules the copy only while it could take over unnoticed', () => {
  const overrules = (off: readonly number[], isInSync: boolean): boolean => {
    const scene = outage(3, off);
    const { mirror, ...volume } = scene.volume();
    const roles = { ...mirror!.roles!, witness: scene.id(2), isInSync };
    return runningAlone(scene.peers, { ...volume, mirror: { ...mirror!, failover: 'auto', roles } }) !== null;
  };
  expect(overrules([1, 2], true)).toBe(true);
  expect([overrules([1, 2], false), overrules([1], true), overrules([2], true)]).not.toContain(true);
});

test('a dead host is one finding with one command, and programs still get its effects', () => {
  const { problems } = doctorResource(sightIn(outage(3, [0])), []);
  expect(problems.find(({ id }) => id === 'live_copy_available')?.remedy?.type).toBe('recover_volume');
  const [host, ...others] = foldEffects(problems);
  expect(host).toMatchObject({
    remedy: { take_over: true },
    effects: [{ id: 'dyno_unplaced' }, { id: 'live_copy_available' }],
  });
  expect(host?.hint.match(/kith \S+/g)).toEqual(['kith peers:recover']);
  expect(others.map(({ id }) => id)).not.toContain('live_copy_available');
});

test('doctor advises starting the agent of a host whose apps still answer', () => {
  const [host] = findingsIn(outage(2, [0]), RUNNING);
  expect(`${host?.message} ${host?.hint}`).toMatch(/still runs .+Start its agent/);
  expect(JSON.stringify(host)).not.toMatch(/is down|is not running/);
  expect(host?.remedy).toHaveProperty('take_over');
});

test.each([0, 1])('a backup that fails while host %i of two is down is part of its finding', (off) => {
  const scene = outage(2, [off]);
  scene.backUp(scene.schedules[0]!.id, 'not reachable', scene.id(1));
  expect(findingsIn(scene)[0]?.effects.map(({ id }) => id)).toContain('backup_failed');
});

test('doctor advises another host for a live copy only if one runs', () => {
  const advises = (hosts: number) =>
    findingsIn(outage(hosts, [1])).some(({ hint }) => hint.includes('--peer HOST'));
  expect([advises(2), advises(3)]).toEqual([false, true]);
});

test('a host that is cut off says so once, and programs still get each silent host', () => {
  const { problems } = doctorResource(sightIn(outage(3, [0, 2])), []);
  expect(problems.filter(({ id }) => id === 'peer_not_alive')).toHaveLength(2);
  expect(foldEffects(problems).filter(({ severity }) => severity === 'error')).toMatchObject([
    { message: expect.stringMatching(/^This host sees only 1 of 3.+cannot reach ".+", ".+"$/) },
  ]);
});

test('kept writes are one finding, whose first step changes nothing', () => {
  const kept = EXAMPLES.volume_copy_kept;
  const problems = [
    problem('volume_copy_kept', kept),
    problem('volume_taken_over', { ...EXAMPLES.volume_taken_over, kept }),
  ];
  expect(foldEffects(problems).map(({ hint }) => /kith \S+/.exec(hint)?.[0])).toEqual([
    'kith backups:download',
  ]);
});

test('neither doctor nor notifications offer a takeover on a host that is cut off', () => {
  const sight = sightIn(outage(3, [0, 2]));
  for (const said of [doctorResource(sight, []).problems, alarmsAbout(/./, sight)]) {
    expect(JSON.stringify(said)).toContain('sees only 1 of 3 hosts');
    expect(JSON.stringify(said)).not.toMatch(/:recover|peers:re|recover_volume|retire_host/);
  }
});

test.each([2, 3])(
  'with %i hosts, a drain makes new backups before a removal takes the only ones',
  (hosts) => {
    const scene = new Scene(hosts);
    const targets = () => scene.settle().schedules.map(({ target }) => hostOfTarget(target));
    const said = (step: 'drain' | 'removal') =>
      backupWarnings(scene.ledger.view, scene, scene.id(1), step).join();
    const [first, second] = [scene.id(1), scene.id(2 % hosts)];
    expect(targets()).toEqual([first]);
    scene.backUp(scene.schedules[0]!.id, null, first);
    for (const step of ['drain', 'removal'] as const)
      expect(said(step)).toContain('only backups of volume data');
    scene.facts[1] = { draining: true };
    expect(JSON.stringify(planProtection({ ...scene.sight, newDrains: [first] }))).not.toContain(
      'gets backups',
    );
    for (const draining of [true, false, true]) {
      scene.facts[1] = { draining };
      expect(new Set(targets())).toEqual(new Set(draining ? [first, second] : [first]));
    }
    scene.backUp(scene.schedules.find(({ target }) => hostOfTarget(target) === second)!.id, null, second);
    expect(said('drain')).toBe('');
    expect(said('removal')).toContain('also has backups elsewhere');
    scene.ledger.run({ type: 'member.remove', peer: first });
    const { view } = scene.ledger;
    const listed = copiesOf(view, null, scene)
      .filter(isSaved)
      .map((copy) => copyResource(view, scene, copy).status);
    expect(listed).toEqual(['succeeded', 'unreachable']);
    expect(() => mustNotBeRemoved({ localPeer: { view: () => view } } as never, first)).toThrow(
      'was removed',
    );
    expect(targets()).toEqual([second]);
  },
);
