import { expect, test } from 'vitest';
import type { WatchedServer } from '../../src/api/servers/watched-servers.ts';
import { describeUplinkLoss, describeLoss } from '../../src/api/survival/describe-loss.ts';
import { sceneOf, hostLosses } from '../../src/api/survival/host-losses.ts';
import { planWishes, type WishChange } from '../../src/api/survival/plan-wishes.ts';
import { volumeResource } from '../../src/api/data/volume.ts';
import type { PeerId } from '../../src/ids.ts';
import type { PeerStatus } from '../../src/interfaces/local-peer.ts';
import type { App } from '../../src/ledger/apps/app-types.ts';
import type { View } from '../../src/ledger/view.ts';
import type { Volume } from '../../src/ledger/volumes/volume-types.ts';
import { volumeFamilies } from '../../src/monitoring/metrics/volume-families.ts';
import { clusterWithApp, deploy, type TestPeer } from '../ledger/builders.ts';
import { peerFacts } from '../dynos/placement/builders.ts';
import { needOf } from '../../src/data/live-copies/held-mirrors.ts';
import { pastSubjects } from '../../src/monitoring/problems/alarms.ts';
import {
  damageProblems,
  liveCopyProblems,
  takeoverProblems,
  uncopiedProblems,
} from '../../src/monitoring/problems/checks/volumes.ts';
import { alarmsAbout, sightOf } from '../monitoring/problems/sights.ts';
import { hostForVolume } from '../../src/deploys/images/image-hosts.ts';
import { FORMAT } from '../../src/ledger/format.ts';
import { partnerWarnings } from '../../src/data/volumes/partner-warnings.ts';
import { arrivalWarnings, planArrival } from '../../src/data/volumes/plan-arrival.ts';
import { uplinkLosses } from '../../src/api/survival/uplink-losses.ts';
import { currentSlug } from '../../src/ledger/releases/current-release.ts';

/** Differences from three hosts, with the app and its volume on ash. A live copy is on birch. */
type Scene = {
  readonly hosts?: number;
  readonly off?: readonly string[];
  readonly failover?: 'manual' | 'auto';
  readonly age?: number | null;
  readonly problem?: string;
  readonly verification?: object;
  readonly held?: object;
  readonly backupOn?: string;
  readonly volume?: object;
  readonly app?: object;
  readonly view?: object;
  /** Changes the roles, and gives all hosts agents whose voters grant the lease. */
  readonly pledged?: object;
};

const NOW = 10 * 3_600_000;
const [ASH, BIRCH] = [
  { peer: 'ash', copy: 'a' },
  { peer: 'birch', copy: 'b' },
];
const AUTO = { failover: 'auto' } as const;
const PATIENT = { ...AUTO, pledged: { waitMs: 300_000 } };
const OUT_OF_SYNC = { ...AUTO, pledged: { waitMs: 300_000, isInSync: false } };
const MANUAL = { failover: 'manual' } as const;
const SERVER = { config: new Map([['KITH_PROVIDER', {}]]) };
const PINNED = { pins: new Map([['web', { peer: 'ash' }]]) };
const [ledger] = clusterWithApp(1) as [TestPeer];
ledger.run(deploy('one'));

function build(scene: Scene): { view: View; peers: PeerStatus[]; app: App; volume: Volume } {
  const { hosts = 3, off = [], failover, age = 10, problem, backupOn, pledged } = scene;
  const roles = { primary: ASH, follower: BIRCH, isInSync: true, witness: 'pi', waitMs: 30_000, ...pledged };
  const mirror = failover && { isOn: true, peer: 'birch', failover, roles };
  const ready = { createdAt: 0, ready: true, hold: null, from: null, mount: { type: 'web' } };
  const volume = { id: 'v', name: 'data', place: ASH, mirror, ...ready, ...scene.volume } as Volume;
  const backup = { id: 'k', volume: 'v', name: 'data', peer: backupOn, hlc: { ms: NOW / 2 } };
  const backups = new Map(backupOn === undefined ? [] : [['k', backup]]);
  const app: App = {
    ...ledger.app(),
    ...({ volumes: new Map([['v', volume]]), backups } as object),
    ...scene.app,
  };
  const names = ['ash', 'birch', 'pi'].slice(0, hosts);
  const facts = [
    {
      dynos: [{ app: app.id, type: 'web', phase: 'up' }],
      mirrors: { v: { verification: scene.verification, problem } },
    },
    { mirrors: { v: { ageSeconds: age ?? undefined, ...scene.held } } },
  ];
  const peers = names.map((peer, at) => ({
    peer,
    verdict: off.includes(peer) ? 'down' : 'alive',
    facts: peerFacts(peer, { ...facts[at] } as never),
  })) as PeerStatus[];
  const members = new Map(
    names.map((name) => [name, { peer: name, name, state: 'member', since: { ms: 0 } }]),
  ) as never;
  return {
    view: { ...ledger.view, members, apps: new Map([[app.id, app]]), ...scene.view },
    peers,
    app,
    volume,
  };
}

function examine(scene: Scene, status?: object): { text: string; ids: string } {
  const { view, peers, app, volume } = build(scene);
  const servers: WatchedServer[] = status
    ? [{ app, volume, engine: 'postgresql', users: [], status } as never]
    : [];
  const losses = hostLosses(view, peers, servers, NOW);
  const problems = [
    ...takeoverProblems(view, peers, app).filter(({ isUnlisted }) => isUnlisted !== true),
    ...liveCopyProblems(view, peers),
    ...uncopiedProblems(view, peers, servers, NOW),
  ];
  expect(problems.map(({ severity }) => severity)).not.toContain('error');
  const lines = losses.flatMap((loss) =>
    describeLoss(loss).map(({ subject, text }) => `${loss.peer.name} ${subject}: ${text}`),
  );
  return { text: lines.join('; '), ids: problems.map(({ id }) => id).join() };
}

test.each<[string, Scene, RegExp, string]>([
  ['no volume', { app: { volumes: new Map() } }, /^ash Comes back by itself: blog$/, ''],
  ['one host', { hosts: 1 }, /Stops \(no other host\)/, 'volume_no_copy'],
  ['no copy', {}, /^ash Stops .*no copy on another host$/, 'volume_no_copy'],
  ['a server being set up', { app: SERVER, volume: { createdAt: NOW } }, /no copy/, ''],
  ['an unused server', { app: SERVER }, /no copy/, 'volume_no_copy'],
  ['a silenced volume', { volume: { isSilenced: true } }, /no copy/, ''],
  ['a backup on the same host', { backupOn: 'ash' }, /no copy/, 'volume_no_copy'],
  ['a backup on a removed host', { backupOn: 'elm' }, /no copy/, 'volume_no_copy'],
  [
    'a backup of an earlier volume',
    { backupOn: 'pi', volume: { createdAt: NOW } },
    /no copy/,
    'volume_no_copy',
  ],
  ['a backup elsewhere', { backupOn: 'pi' }, /backup on pi, 5h old/, ''],
  ['a live copy', { ...MANUAL, backupOn: 'pi' }, /Stops .*live copy on birch, 10s old$/, ''],
  ['an incomplete copy', { ...AUTO, age: null }, /Stops .*no copy/, 'live_copy_incomplete'],
  ['a stale copy', { ...AUTO, age: 300 }, /Stops .*5m old$/, 'live_copy_stale'],
  ['a failing copy', { ...MANUAL, problem: 'No room' }, /10s old/, 'live_copy_failing'],
  ['failover', AUTO, /^ash Comes back .*fails over$/, ''],
  ['patient failover', PATIENT, /^ash Comes back by itself after 5m: blog.*fails over$/, ''],
  [
    'a witness that was just lost',
    { ...PATIENT, off: ['pi'] },
    /birch Stops \(no host left/,
    'live_copy_no_failover',
  ],
  ['no need for a lease', { ...OUT_OF_SYNC, off: ['pi'] }, /^ash Stops .*10s old$/, 'live_copy_no_failover'],
  ['failover and a pin', { ...AUTO, app: PINNED }, /Stops \(pinned/, 'live_copy_no_failover'],
  ['no witness', { ...AUTO, off: ['pi'] }, /birch Stops \(no host left to renew/, 'live_copy_no_failover'],
  [
    'a dead writer',
    { ...MANUAL, off: ['ash'] },
    /^birch Volume .*no copy on another running host$/,
    'live_copy_available',
  ],
])('doctor describes an app with %s', (_, scene, text, ids) => {
  expect(examine(scene)).toEqual({ text: expect.stringMatching(text), ids });
});

test("a database counts its server's follower, and a working history on another host", () => {
  const { id } = ledger.app();
  const addon = { id: 'd', name: 'db', app: id, service: 'kith-postgresql', createdAt: 0, dump: null };
  const app = { addons: new Map([['d', addon]]) };
  const withHistory = (peer: string, problem: string | null): ReturnType<typeof examine> => {
    const history = { isOn: true, problem, stores: [{ id: 's', target: { type: 'peer', peer } }] };
    return examine({ app, view: { histories: new Map([[id, history]]) } }, {});
  };
  expect(withHistory('ash', null).ids).toBe('database_no_copy');
  expect(withHistory('pi', 'No room').ids).toBe('database_no_copy');
  expect(withHistory('pi', null).text).toContain('Database db of blog: rollback history on pi');
  const volume = { roles: { follower: BIRCH, isInSync: true } };
  expect(examine({ app, volume }, { survives: 'automatic' }).text).toContain(
    'follower on birch, in sync, fails over',
  );
});

test.each<[Scene, Partial<WishChange>, object | string]>([
  [AUTO, {}, { peer: 'birch', ...AUTO }],
  [AUTO, { peer: 'pi' as PeerId }, { peer: 'pi', ...AUTO }],
  [{ ...AUTO, off: ['birch', 'pi'] }, MANUAL, { peer: 'birch', ...MANUAL }],
  [AUTO, { isOn: false }, { isOn: false }],
  [{ ...AUTO, hosts: 1 }, MANUAL, { peer: null }],
  [{ hosts: 2 }, AUTO, 'three hosts'],
  [{}, { peer: 'ash' as PeerId }, 'has the volume itself'],
])('changes the wish of %j by %j', (scene, change, result) => {
  const { view, peers, ...owned } = build(scene);
  const plan = (): object =>
    planWishes(view, peers, owned, { isOn: true, peer: null, failover: null, ...change }).wish;
  if (typeof result === 'string') expect(plan).toThrow(result);
  else expect(plan()).toMatchObject(result);
});

test.each<[Scene, string]>([
  [AUTO, 'good'],
  [{ ...AUTO, age: null }, 'unclear'],
  [{ ...AUTO, off: ['ash'] }, 'unclear'],
  [{ ...MANUAL, off: ['birch'] }, 'bad'],
  [{ ...AUTO, off: ['pi'] }, 'bad'],
])('notifications see %j as %s', (scene, state) => {
  const { view, peers } = build(scene);
  expect(alarmsAbout(/^mirror/, sightOf(view, peers))).toMatchObject([{ state }]);
});

test('a failover says what was lost and where it is, except to a later channel', () => {
  const { view, peers } = build({
    volume: { from: BIRCH, handover: { cause: 'failover', asOf: NOW, at: NOW + 33_000 } },
  });
  const found = alarmsAbout(/^takeover/, sightOf(view, peers));
  expect(JSON.stringify(found)).toMatch(
    /volume\.failover.*wrote after 1970-01-01T10:00.*up to 33s of writes.*kith backups/,
  );
  expect(pastSubjects(view)).toEqual([found[0]?.subject]);
});

test("metrics have each copy's age once, even if two volumes share a name", () => {
  const { view, peers, app, volume } = build(MANUAL);
  const shown = volumeResource(view, peers, app, volume);
  const losses = hostLosses(view, peers, [], NOW).flatMap(({ data }) => data);
  expect(
    volumeFamilies({ volumes: [shown, shown], losses })
      .join('')
      .match(/^kith_\w+age_seconds.*/gm),
  ).toEqual([
    'kith_volume_live_copy_age_seconds{app="blog",volume="data"} 10',
    'kith_data_copy_age_seconds{app="blog",type="volume",name="data"} 10',
  ]);
});

const CAT = { host: 'birch', path: 'cat.jpg' };

test.each([
  [{ verifiedAt: null }, '', 'needed'],
  [{ damaged: [CAT] }, 'volume_damaged', 'needed'],
  [{ mended: [{ ...CAT, at: NOW }] }, 'volume_mended', 'spare'],
  [{ mended: [{ ...CAT, at: -20 * NOW }] }, '', 'spare'],
])('after the verification %j, doctor reports "%s" and an earlier copy is %s', (found, ids, need) => {
  const { view, peers, volume } = build({
    ...MANUAL,
    verification: { verifiedAt: 0, mended: [], damaged: [], ...found },
  });
  expect([...damageProblems(view, peers, NOW)].map(({ id }) => id).join()).toBe(ids);
  const instant = { source: 'a', ageMs: 60_000, isMeasured: true };
  expect(needOf(view, peers, peers[2]!.peer, { volume: volume.id, copy: 'c', isFed: false, instant })).toBe(
    need,
  );
});

test.each([
  [{ isDamaged: true }, /has damaged files The copy will take over in about 5m/],
  [{ hasLostRounds: true }, /has lost writes The copy will not take over without a command/],
])('doctor says what is wrong with the live copy of a dead host: %o', (held, text) => {
  const { view, peers } = build({ ...AUTO, off: ['ash'], held });
  const [problem] = liveCopyProblems(view, peers);
  expect(`${problem?.message} ${problem?.hint}`).toMatch(text);
});

test.each(['ash', 'birch'])(
  'doctor advises nothing about a live copy while the agent of %s stalls',
  (name) => {
    const { view, peers } = build({ ...AUTO, off: [name] });
    const stalled = peers.map((status) =>
      status.peer === name ? { ...status, verdict: 'restarting' as const, isStalled: true as const } : status,
    );
    expect(liveCopyProblems(view, peers)).toHaveLength(1);
    expect(liveCopyProblems(view, stalled)).toEqual([]);
  },
);

/** Only ash is x64. */
function mixed(slug: object, scene: Scene = {}, others: object = {}) {
  const [own] = clusterWithApp(1) as [TestPeer];
  const command = deploy('one') as { slug: object };
  own.run({ ...command, slug: { ...command.slug, ...slug } } as never);
  const { current, releases, recent } = own.app();
  const built = build({ ...scene, app: { current, releases, recent, ...scene.app } });
  const peers = built.peers.map((each, at) => ({
    ...each,
    facts: {
      ...each.facts,
      dynos: at === 0 ? each.facts?.dynos : [],
      format: FORMAT,
      ...(at === 0 ? { arch: 'x64' } : { arch: 'arm64', ...others }),
    },
  })) as PeerStatus[];
  return { ...built, peers, arrival: planArrival(built.view, peers, built, 'pi' as PeerId) };
}

test('says when a release cannot run on the remaining architectures', () => {
  const why = (arch: string, scene: Scene) => {
    const { view, peers } = mixed({ arch }, scene);
    return hostLosses(view, peers, [], NOW)[0]?.apps[0]?.why_stops;
  };
  const stateless = { app: { volumes: new Map() } };
  expect(why('x64', stateless)).toBe(
    'its release needs x64, which no other running host has; the build for arm64 has not finished',
  );
  expect(why('x64', AUTO)).toContain('volume on this host, and its release needs x64');
  expect(why('any', stateless)).toBeNull();
  const { view, peers } = mixed({ arch: 'x64' }, stateless);
  const starting = peers.map(({ facts, ...each }) => ({
    ...each,
    facts: facts && { ...facts, dynos: facts.dynos.map((dyno) => ({ ...dyno, phase: 'starting' as const })) },
  }));
  expect(hostLosses(view, starting, [], NOW)[0]?.apps[0]?.why_stops).toContain('its release needs x64');
});

test('puts a new volume where the release runs, and warns if it has no partner there', () => {
  const place = (arch: string, self: string) => {
    const { view, app, peers } = mixed({ arch });
    const host = hostForVolume(view, app, peers, self as PeerId);
    return [host, ...partnerWarnings(app, peers, host)];
  };
  expect(place('any', 'ash')).toEqual(['ash']);
  expect(place('arm64', 'ash')).toEqual(['birch']);
  expect(place('x64', 'pi')).toEqual(['ash', expect.stringContaining('"ash" is the only x64 host')]);
});

test('warns when a volume arrives on an architecture that its release lacks', () => {
  expect(arrivalWarnings(mixed({ arch: 'x64' }, {}, {}).arrival).join()).toMatch(/built for x64/);
  expect(arrivalWarnings(mixed({ arch: 'x64' }, {}, { arch: 'x64' }).arrival)).toEqual([]);
});

test('lets a server change its architecture if the new host can build its scripts', () => {
  const scripts = {
    arch: 'x64',
    stack: 'debian-13',
    source: null,
    commit: 'a'.repeat(40),
    processTypes: { server: './start' },
  };
  const obstacle = (image: string, host: object) =>
    mixed(
      scripts,
      { app: SERVER, view: { stacks: new Map([[image, {}]]) } },
      { stacks: ['debian-13'], ...host },
    ).arrival.obstacle;
  expect(obstacle('arm64/trixie', {})).toBeNull();
  expect(obstacle('x64/trixie', {})).toContain('has no arm64 image');
  expect(obstacle('arm64/trixie', { stacks: [] })).toContain('cannot run the stack');
});

/** What doctor says about the uplink of one host that is far from the other two. */
function withoutUplink(far: string, scene: Scene, { hasSlug = true, usesDatabase = false } = {}): string {
  const { view, peers, app, volume } = build(scene);
  const blobs = hasSlug ? [currentSlug(app)?.id] : [];
  const placed = peers.map((status) => {
    const near = peers.map(({ peer }) => peer).filter((peer) => status.peer !== far && peer !== far);
    return { ...status, facts: { ...status.facts, format: FORMAT, near, blobs } } as PeerStatus;
  });
  const roles = { primary: ASH, follower: BIRCH, isInSync: true, witness: 'pi' };
  const server = {
    engine: 'postgresql',
    app: { id: 'pg' },
    volume: { ...volume, roles },
    users: [app],
    status: { survives: 'automatic' },
  };
  return uplinkLosses(sceneOf(view, placed, usesDatabase ? [server as never] : [], NOW))
    .filter((loss) => loss.peers[0]?.name === far)
    .flatMap(describeUplinkLoss)
    .map(({ subject }) => subject)
    .join('; ');
}

const STATELESS = { app: { volumes: new Map() } };

test.each<[Parameters<typeof withoutUplink>, string]>([
  [['nobody', AUTO], ''],
  [['ash', {}], 'Elsewhere, stops (volume across the uplink)'],
  [
    ['ash', AUTO],
    "There, stops (volume's live copy and witness across the uplink); Elsewhere, comes back by itself after 30s",
  ],
  [
    ['ash', PATIENT],
    "There, stops (volume's live copy and witness across the uplink); Elsewhere, comes back by itself after 5m",
  ],
  [['ash', OUT_OF_SYNC], 'Elsewhere, stops (volume across the uplink)'],
  [['birch', AUTO], 'There, stops (volume across the uplink)'],
  [['pi', { app: PINNED }], 'There, stops (pinned to a host across the uplink)'],
  [['pi', STATELESS], 'There, comes back by itself'],
  [['pi', STATELESS, { hasSlug: false }], 'There, stops (release stored only across the uplink)'],
  [
    ['birch', STATELESS, { usesDatabase: true }],
    'There, stops (database across the uplink); Elsewhere, comes back by itself',
  ],
  [
    ['ash', STATELESS, { usesDatabase: true }],
    "There, stops (database's follower and witness across the uplink); Elsewhere, comes back by itself",
  ],
])('doctor describes a lost uplink (%#)', (scene, text) => {
  expect(withoutUplink(...scene)).toBe(text);
});
