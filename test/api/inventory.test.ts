import * as fc from 'fast-check';
import { pino } from 'pino';
import { expect, onTestFinished, test, vi } from 'vitest';
import { DataSizes } from '../../agent/api/inventory/data-sizes.ts';
import { TargetLookups } from '../../agent/api/inventory/target-lookups.ts';
import { missingSteps } from '../../src/api/hosts/missing-steps.ts';
import type { Survey } from '../../src/api/inventory/answers.ts';
import { holdingsOf } from '../../src/api/inventory/holdings.ts';
import { inventoryOf, wholeInventory } from '../../src/api/inventory/inventory.ts';
import { planSpread, volumesToMeasure } from '../../src/data/protection/plan-spread.ts';
import { hostLosses, sceneOf } from '../../src/api/survival/host-losses.ts';
import { liveCopyOf } from '../../src/api/survival/live-copy.ts';
import { proofKey } from '../../src/ledger/backups/fold-proofs.ts';
import { FORMAT } from '../../src/ledger/format.ts';
import { DEFAULT_POLICY } from '../../src/ledger/protection/policy.ts';
import { clusterWithApp, deploy, type TestPeer } from '../ledger/builders.ts';
import { peerFacts } from '../dynos/placement/builders.ts';
import { describeAnswer, QUESTIONS } from '../../src/api/inventory/describe-data.ts';
import { describeLoss } from '../../src/api/survival/describe-loss.ts';
import { partialTargetProblems, uncopiedProblems } from '../../src/monitoring/problems/checks/volumes.ts';

/** An app with one volume, by default on ash and without any copy. */
type Item = {
  readonly host?: string;
  readonly copyOn?: string;
  readonly ageSeconds?: number;
  readonly target?: object;
  readonly schedule?: object;
  readonly run?: object;
  readonly proofs?: object;
  readonly volume?: object;
  readonly app?: object;
};

const DAY_MS = 86_400_000;
const NOW = Date.UTC(2026, 0, 10, 12);
const HOSTS = ['ash', 'birch', 'pi'];
const ON_PI = { target: { type: 'peer', peer: 'pi' } };
const COPIED = { copyOn: 'birch' };
const NOT_RUN = { run: { schedule: 'other' } };
const OF_CLUSTER = { subject: { type: 'cluster' } };
const PROOF = { at: NOW, backupAt: NOW - DAY_MS, sampledFrom: null };
const log = pino({ enabled: false });
const [ledger] = clusterWithApp(1) as [TestPeer];
ledger.run(deploy('one'));

const inBucket = (host: string): Item => ({ target: { type: 's3', url: `https://${host}/bucket` } });
const inFolder = (peer: string): Item => ({ target: { type: 'directory', peer, path: '/mnt/nas' } });

function appOf(id: string, { host = 'ash', copyOn, ...item }: Item) {
  const place = { peer: host, copy: 'a' };
  const roles = { primary: place, follower: { peer: copyOn, copy: 'b' } };
  const mirror = copyOn && { isOn: true, failover: 'manual', roles };
  const ready = { createdAt: 0, ready: true, hold: null, from: null, mount: { type: 'web' } };
  const volume = { id, name: 'data', place, mirror, ...ready, ...item.volume };
  return { ...ledger.app(), id, name: id, volumes: new Map([[id, volume]]), ...item.app };
}

function surveyOf(list: readonly Item[], facts: object = {}, hosts = HOSTS): Survey {
  const items = list.map((item, at) => ({
    ...item,
    id: `app${at}`,
    subject: { type: 'volume', app: `app${at}`, name: 'data' },
  }));
  const saved = items.filter(({ target }) => target !== undefined);
  const file = { name: 'file', bytes: 7 };
  const backups = {
    checks: new Map(),
    schedules: new Map(
      saved.map(({ id, subject, target, schedule }) => [
        id,
        { id, subject, target, cron: '0 3 * * *', zone: 'UTC', ...schedule },
      ]),
    ),
    runs: saved.map(({ id, run }) => ({ id, schedule: id, peer: 'ash', at: NOW - DAY_MS / 3, file, ...run })),
    proofs: new Map(
      saved.map(({ id, subject, proofs }) => [
        proofKey({ schedule: id, subject } as never),
        proofs && {
          passed: null,
          failed: null,
          ...Object.fromEntries(
            Object.entries({ latest: PROOF, ...proofs }).map(([key, proof]) => [
              key,
              { ...proof, volume: id },
            ]),
          ),
        },
      ]),
    ),
  };
  const peers = hosts.map((peer) => {
    const held = items.filter(({ copyOn }) => copyOn === peer);
    const mirrors = Object.fromEntries(held.map(({ id, ageSeconds = 5 }) => [id, { ageSeconds }]));
    return {
      peer,
      verdict: 'alive',
      facts: peerFacts(peer, { format: FORMAT, mirrors, ...(peer !== 'ash' && facts) } as never),
    };
  });
  const members = new Map(hosts.map((name) => [name, { peer: name, name, state: 'member' }]));
  const apps = new Map(items.map((item) => [item.id, appOf(item.id, item)]));
  return {
    ...sceneOf({ ...ledger.view, members, apps, backups } as never, peers as never, [], NOW),
    networks: new Map([
      ['cloud.test', 'public'],
      ['nas.test', 'private'],
    ]),
    showsTargets: true,
  };
}

const verdicts = (survey: Survey): readonly string[] =>
  inventoryOf(survey).map(
    (data) => `${data.dead_host.verdict} ${data.deletion.verdict} ${data.fire.verdict}`,
  );
const backupStep = (...items: readonly Item[]) =>
  missingSteps(surveyOf(items)).find(({ id }) => id === 'backup_target');

test.each<[string, Item, string, boolean]>([
  ['nothing', {}, 'no no no', false],
  ['a live copy', COPIED, 'yes no no', false],
  ['a stale live copy', { ...COPIED, ageSeconds: 600 }, 'partly no no', false],
  ['a backup on another host', ON_PI, 'partly yes no', true],
  ['a backup on its own host', { target: { type: 'peer', peer: 'ash' } }, 'no yes no', false],
  ['a backup on a removed host', inFolder('elm'), 'no no no', false],
  ['a backup on a removed site', { target: { type: 'site', name: 'mum' } }, 'no no no', false],
  ['a directory on its own host', inFolder('ash'), 'unknown yes no', true],
  ['a NAS', inFolder('pi'), 'partly yes no', true],
  ['an S3 server on the LAN', inBucket('nas.test'), 'partly yes no', true],
  ['a bucket that does not resolve', inBucket('gone.test'), 'partly yes unknown', true],
  ['a live copy and a bucket', { ...COPIED, ...inBucket('cloud.test') }, 'yes yes yes', true],
  [
    'an archive that missed its bucket',
    { ...inBucket('cloud.test'), run: { file: { name: null } } },
    'no yes no',
    false,
  ],
  ['a schedule that has only failed', { ...ON_PI, run: { file: null } }, 'no no no', false],
  [
    'an overdue backup',
    { ...inBucket('cloud.test'), run: { at: NOW - DAY_MS } },
    'partly partly partly',
    true,
  ],
  ['a backup from the future', { ...ON_PI, run: { at: NOW + DAY_MS } }, 'partly partly no', true],
  ['an ended schedule', { ...ON_PI, schedule: { isEnded: true } }, 'partly partly no', false],
  [
    'backups declined from the start',
    { ...ON_PI, schedule: { isEnded: true }, run: { schedule: 'other' } },
    'no no no',
    true,
  ],
  ['a backup of an earlier volume', { ...ON_PI, volume: { createdAt: NOW } }, 'no no no', false],
  ['a failed test restore', { ...inBucket('cloud.test'), proofs: { failed: PROOF } }, 'no no no', false],
])('judges a dead host, a deletion and a fire for a volume with %s', (_, item, expected, isCovered) => {
  expect(verdicts(surveyOf([item]))).toEqual([expected]);
  expect(backupStep(inFolder('pi'), item) === undefined).toBe(isCovered);
});

test('the doctor names a target that gets no backup of the cluster, with the command that adds one', () => {
  const found = (item: Item) => [...partialTargetProblems(surveyOf([item], {}, ['ash']).view)];
  expect(found(inFolder('ash'))).toMatchObject([
    {
      severity: 'warning',
      hint: expect.stringMatching(/`kith backups:schedule cluster --to \S+ --without \S+\/\S+`/),
    },
  ]);
  expect(found(onMedium('disk'))).toEqual([]);
});

const onMedium = (medium: string, run: object = {}): Item => ({
  ...inFolder('ash'),
  schedule: OF_CLUSTER,
  run: { medium, error: null, ...run },
});

test.each<[string, Item, string, string]>([
  ['a NAS', onMedium('share'), 'info good info', ''],
  ['a USB disk', onMedium('disk'), 'info good info', ''],
  ['a mount of unknown disks', onMedium('mount'), 'info good info', ''],
  ['a bucket', { ...inBucket('cloud.test'), schedule: OF_CLUSTER }, 'info good good', ''],
  ['a bucket that has only the volume', inBucket('cloud.test'), 'warning good good', ''],
  ['an overdue backup', onMedium('share', { at: NOW - 2 * DAY_MS }), 'warning warning error', ''],
  ['no backup', {}, 'error error error', 'warning .*backups:schedule cluster.*'],
  ['a folder on its disk', onMedium('same-disk'), 'error good error', 'warning .*same disk.*'],
  ['a folder in memory', onMedium('memory'), 'error good error', 'warning .*in memory.*'],
  [
    'data that is newer than its backup',
    { ...onMedium('share'), volume: { createdAt: NOW } },
    'error error error',
    'info .*backups:run.*',
  ],
])('advises a single host with %s', (_, item, tones, advice) => {
  const survey = surveyOf([item], {}, ['ash']);
  const { view, peers } = survey;
  expect(
    inventoryOf(survey)
      .flatMap((data) => QUESTIONS.map(({ key }) => describeAnswer(data[key]).tone))
      .join(' '),
  ).toBe(tones);
  expect(
    [...uncopiedProblems(view, peers, [], NOW)]
      .map(({ severity, message, hint }) => `${severity} ${message} ${hint}`)
      .join(),
  ).toMatch(new RegExp(`^${advice}$`));
  expect(
    hostLosses(view, peers, [], NOW)
      .flatMap(describeLoss)
      .every(({ tone }) => tone === 'info'),
  ).toBe(advice === '');
  expect(missingSteps(survey).some(({ id }) => id === 'backup_target')).toBe(advice.startsWith('warning'));
});

test.each([
  [1, 'https channel heartbeat'],
  [2, 'host address https channel'],
  [3, 'address https channel'],
])('the checklist for %i hosts has %s', (hosts, ids) => {
  expect(
    missingSteps(surveyOf([inBucket('cloud.test')], {}, HOSTS.slice(0, hosts)))
      .map(({ id }) => id)
      .join(' '),
  ).toBe(ids);
});

test('the checklist names the apps without a backup, except for silenced volumes', () => {
  expect(backupStep(ON_PI, {}, { volume: { isSilenced: true } })?.reason).toMatch(/yet: app1$/);
});

test.each<[string, Item, boolean]>([
  ['is new', { volume: { createdAt: NOW } }, true],
  ['got no schedule from the policy', {}, false],
  ['waits for its first backup', { ...ON_PI, ...NOT_RUN }, true],
  ["waits for the cluster's first backup", { ...ON_PI, ...NOT_RUN, schedule: OF_CLUSTER }, true],
  [
    "is left out of the cluster's backups",
    { ...ON_PI, ...NOT_RUN, schedule: { ...OF_CLUSTER, without: [{ app: 'app0', name: 'data' }] } },
    false,
  ],
  ['waits for a backup on its own host', { ...ON_PI, ...NOT_RUN, host: 'pi' }, false],
  ['is new, and whose backup failed', { ...ON_PI, volume: { createdAt: NOW }, run: { file: null } }, false],
])('the checklist tells whether Kith will back up a volume that %s', (_, item, isAwaited) => {
  const reason = (...items: readonly Item[]) => {
    const survey = surveyOf(items);
    const steps = missingSteps({ ...survey, view: { ...survey.view, protection: DEFAULT_POLICY } });
    return steps.find(({ id }) => id === 'backup_target')?.reason;
  };
  expect(reason(item)).toContain(isAwaited ? 'Kith will soon back up app0' : 'Not covered yet: app0');
  expect(reason(item, inFolder('pi')) === undefined).toBe(isAwaited);
});

test.each<[string, Item, Item, boolean]>([
  ['runs tonight', {}, {}, true],
  ['runs next month', { schedule: { cron: '0 3 1 * *' } }, {}, false],
  ['is days late', { run: { at: NOW - 3 * DAY_MS } }, {}, false],
  ['has failed', { run: { error: 'No room' } }, {}, false],
  ['runs tonight, but its own has failed', {}, { run: { error: 'No room' } }, false],
])("the checklist judges new data on a lone host if the cluster's backup %s", (_, all, own, isAwaited) => {
  const step = backupStep(
    { ...inFolder('ash'), schedule: { ...OF_CLUSTER, ...all.schedule }, run: { error: null, ...all.run } },
    {
      target: { type: 'peer', peer: 'ash' },
      volume: { createdAt: NOW - 3_600_000 },
      run: { at: NOW, error: null, ...own.run },
    },
  );
  expect(step?.reason ?? 'done').toMatch(isAwaited ? /^done$/ : /Not covered yet: .*app1/);
});

test('a test restore of an earlier volume with the same name does not count', () => {
  const proven = { ...ON_PI, proofs: { passed: PROOF } };
  expect(
    inventoryOf(surveyOf([proven, { ...proven, volume: { createdAt: NOW - DAY_MS / 2 } }])),
  ).toMatchObject([{ last_verified: { sampled: false } }, { last_verified: null }]);
});

test('a verified restore outlasts its schedule, unless a later test failed', () => {
  const ended = { ...ON_PI, schedule: { isEnded: true } };
  const items = [{ passed: PROOF }, { passed: PROOF, failed: PROOF }].map((proofs) => ({ ...ended, proofs }));
  expect(inventoryOf(surveyOf(items))).toMatchObject([
    { last_verified: { sampled: false } },
    { last_verified: null },
  ]);
});

test('lists a host folder as unprotected', () => {
  const containers = new Map([['web', { privileges: [{ kind: 'folder', name: 'films' }] }]]);
  expect(verdicts(surveyOf([{ ...ON_PI, app: { containers } }]))).toEqual(['partly yes no', 'no no no']);
});

test('lists a host folder that no app mounts, and a lost mount as a flaw of its backup', () => {
  const answers = (snapshot: object) => {
    const file = {
      name: 'file',
      snapshots: { list: [], folders: [{ name: 'films', peer: 'ash', ...snapshot }] },
    };
    const survey = surveyOf([{ ...inBucket('cloud.test'), schedule: OF_CLUSTER, run: { file } }]);
    const folders = new Map([['films', new Map([['ash', { path: '/mnt/films' }]])]]);
    const view = { ...survey.view, folders, backedUpFolders: new Map([['films', 'on']]) } as never;
    const found = wholeInventory({ ...survey, view }).find(({ type }) => type === 'folder');
    return [found?.app.name, found?.dead_host.verdict, found?.deletion.verdict, found?.fire.verdict];
  };
  expect(answers({})).toEqual(['', 'partly', 'yes', 'yes']);
  expect(answers({ unread: 1, lostMounts: [{ path: '4k', bornAt: 1 }] })).toEqual([
    '',
    'partly',
    'partly',
    'partly',
  ]);
});

test("an app's viewer sees neither other apps nor the paths of targets", () => {
  const survey = { ...surveyOf([inBucket('cloud.test'), inFolder('pi'), {}]), showsTargets: false };
  const seen = inventoryOf(survey, [...survey.view.apps.values()].slice(0, 2));
  expect(seen.map(({ last_backup: last }) => last?.location)).toEqual(['an S3 server', 'pi']);
  expect(JSON.stringify(seen)).not.toMatch(/cloud|mnt/);
});

test('takes an S3 server on this host for a private one', async () => {
  const { view } = surveyOf([inBucket('localhost:9000'), inBucket('[::1]')]);
  expect([...(await new TargetLookups(log).networks(view)).values()]).toEqual(['private', 'private']);
});

test('measures a slow host over several requests, and again after a minute', async () => {
  vi.useFakeTimers({ toFake: ['performance'] });
  onTestFinished(() => void vi.useRealTimers());
  let bytes = 100;
  const status = () => {
    vi.advanceTimersByTime(5_000);
    return Promise.resolve({ bytes: bytes++, doing: null });
  };
  const sizes = new DataSizes({ volumes: { status }, addons: { bytes: () => Promise.resolve(null) }, log });
  const holdings = holdingsOf(surveyOf([{}, ON_PI]));
  expect(await sizes.of(holdings)).toMatchObject([{ bytes: 100 }, { bytes: 7, of: 'backup' }]);
  expect(await sizes.of(holdings)).toMatchObject([{ bytes: 100 }, { bytes: 101, of: 'data' }]);
  vi.advanceTimersByTime(60_000);
  expect(await sizes.of(holdings)).toMatchObject([{ bytes: 102 }, {}]);
});

const PINNED = { ...COPIED, app: { pins: new Map([['web', { peer: 'ash' }]]) } };
const GROUPED = { ...COPIED, app: { group: { id: 'family' } } };
const CLOCK = { privileges: [{ kind: 'system_path', source: '/etc/localtime' }] };
const ROOMY = { disk: { totalMiB: 10_000, freeMiB: 9_000 } };
const copied = (length: number): Item[] => Array.from({ length }, () => COPIED);

/** Each volume has 1 GiB. */
function spreadOf(items: readonly Item[], facts: object) {
  const survey = surveyOf(items, facts);
  return planSpread(
    survey,
    volumesToMeasure(survey).map(({ id }) => ({ id, bytes: 1024 ** 3, of: 'data' })),
  );
}

test.each<[string, Item[], object, string]>([
  ['one app', [COPIED], {}, ''],
  ['three apps', [COPIED, COPIED, { copyOn: 'pi' }], {}, 'app0 birch,app2 pi'],
  ['a mild imbalance', [COPIED, COPIED, { host: 'pi' }], {}, ''],
  ['a pinned app', [PINNED, COPIED], {}, 'app1 birch'],
  ['one project', [GROUPED, GROUPED], { runtime: 'docker' }, ''],
  ['a project and an app', [GROUPED, GROUPED, {}], { runtime: 'docker' }, 'app0 birch,app1 birch'],
  ['a draining host', [COPIED, COPIED], { draining: true }, ''],
  ['memory for one dyno', [COPIED, COPIED, COPIED, COPIED], { capacity: { memoryMiB: 600 } }, 'app0 birch'],
  ["the host's clock", [{ ...COPIED, app: { containers: new Map([['web', CLOCK]]) } }, {}], {}, 'app0 birch'],
  ['an empty host', copied(3), ROOMY, 'app0 birch,app1 pi'],
  ['a swap that is as good as a move', [{ copyOn: 'pi' }, {}], ROOMY, 'app0 pi'],
  [
    'a project and an empty host',
    [COPIED, GROUPED, GROUPED, {}],
    { ...ROOMY, runtime: 'docker' },
    'app0 birch,app1 pi,app2 pi',
  ],
  [
    'room for one volume',
    copied(6),
    { disk: { totalMiB: 10_000, freeMiB: 3_000 } },
    'app0 birch,app1 pi,app2 birch',
  ],
  ['another architecture', copied(3), { ...ROOMY, arch: 'arm64' }, ''],
  ['volumes without a copy', [{}, {}], ROOMY, ''],
])('plans a spread for %s', (_, items, facts, expected) => {
  expect(
    spreadOf(items, facts)
      .map(({ app, to }) => `${app.name} ${to.name}`)
      .join(),
  ).toBe(expected);
});

test('a spread measures nothing if swaps are enough', () => {
  expect(volumesToMeasure(surveyOf(copied(2), ROOMY))).toEqual([]);
});

test('a spread moves only data with a current copy, and is never followed by another', () => {
  const item = fc
    .record({
      host: fc.constantFrom('ash', 'ash', 'ash', ...HOSTS),
      copyOn: fc.constantFrom(...HOSTS),
      ageSeconds: fc.constantFrom(5, 5, 600),
    })
    .filter(({ host, copyOn }) => host !== copyOn);
  const holds = fc.property(fc.array(item, { maxLength: 8 }), (items) => {
    const plan = spreadOf(items, ROOMY);
    const after = items.map((each, at) => {
      const step = plan.find(({ volume }) => volume === `app${at}`);
      if (step === undefined) return each;
      expect([each.ageSeconds, step.swap]).toEqual([5, each.copyOn === step.to.id]);
      return { host: step.to.id, copyOn: each.host };
    });
    expect(spreadOf(after, ROOMY)).toEqual([]);
  });
  fc.assert(holds, { seed: 1 });
});

test('a current live copy is unverified until its writer reports', () => {
  const { view, peers } = surveyOf([COPIED]);
  const app = [...view.apps.values()][0]!;
  const copy = liveCopyOf(view, peers, { app, volume: [...app.volumes.values()][0]! });
  expect([copy?.state, copy?.verification?.verified_at]).toEqual(['current', null]);
});
