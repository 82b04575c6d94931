import { expect, test } from 'vitest';
import { holdsNextTurn } from '../../src/hosts/upgrades/holds-next-turn.ts';
import { describeServer } from '../../src/api/servers/describe-server.ts';
import { planSwitch } from '../../src/api/servers/plan-switch.ts';
import { serverStatus } from '../../src/api/servers/server-status.ts';
import type { WatchedServer } from '../../src/api/servers/watched-servers.ts';
import type { DynoFact } from '../../src/facts.ts';
import { EXPECTED_MS } from '../../src/monitoring/problems/alarm-rules.ts';
import type { PeerStatus } from '../../src/interfaces/local-peer.ts';
import { emptyFold } from '../../src/ledger/fold.ts';
import type { View } from '../../src/ledger/view.ts';
import type { Roles } from '../../src/ledger/volumes/roles-types.ts';
import type { Volume } from '../../src/ledger/volumes/volume-types.ts';
import { nextWatch, type Watch } from '../../src/monitoring/notifications/watch.ts';
import type { ReplicaFact } from '../../src/lib/reports/replica.ts';
import { bareApp } from '../helpers/bare-app.ts';
import { peerFacts } from '../dynos/placement/builders.ts';
import { incidentAlarms } from '../../src/monitoring/problems/incident-alarms.ts';
import { alarmsIn, pastSubjects } from '../../src/monitoring/problems/alarms.ts';
import { serverProblems } from '../../src/monitoring/problems/checks/databases.ts';
import { SERVER_STEPS } from '../../src/hosts/upgrades/server-steps.ts';
import { chooseSteps } from '../../src/hosts/upgrades/choose-steps.ts';
import { lateSuccesses, nextMove } from '../../src/hosts/upgrades/next-move.ts';
import { sealed, TestPeer } from '../ledger/builders.ts';
import type { StepServer, StepSight } from '../../src/hosts/upgrades/step-types.ts';
import { alarmsAbout, sightOf } from '../monitoring/problems/sights.ts';

/** Differences from a healthy server: primary on ash, follower on birch, witness on pi. */
type Scene = {
  readonly roles?: Partial<Roles> | null;
  readonly off?: readonly string[];
  readonly ash?: Partial<ReplicaFact>;
  readonly birch?: Partial<ReplicaFact>;
  readonly quantity?: number;
  readonly format?: number;
  readonly dyno?: Partial<DynoFact>;
};

const HOSTS = ['ash', 'birch', 'pi'];
const ROLES = {
  term: 0,
  founder: 'a',
  epoch: 1,
  cause: 'start',
  primary: { peer: 'ash' },
  follower: { peer: 'birch' },
  isInSync: true,
  witness: 'pi',
};
const TWO = { witness: null };
const BEHIND = { isInSync: false, witness: null };
const DAMAGED = { fault: 'damaged', problem: 'A bad page' };
const FULL = { fault: 'memory_full', problem: 'No memory' };
const REPLACED = { ...BEHIND, former: { peer: 'pi' as never, copy: 'c' } };
const WAITING = { state: 'idle', isOpen: false } as const;

function build({ roles, off = [], ash, birch, quantity = 1, format = 8, dyno: patch }: Scene): {
  view: View;
  peers: PeerStatus[];
  server: WatchedServer;
} {
  const volume = {
    name: 'data',
    place: { peer: 'ash' },
    mount: { type: 'server' },
    hold: null,
    ready: true,
    ...(roles !== null && { roles: { ...ROLES, ...roles }, replication: { engine: 'redis', isOn: true } }),
  } as Volume;
  const app = bareApp({
    name: 'kith-redis',
    formation: new Map([['server', { quantity }]]),
    volumes: new Map([['v', volume]]),
  } as never);
  const replicas = [
    { state: 'leading', isOpen: true, ...ash },
    { state: 'streaming', ...birch },
  ];
  const peers = HOSTS.map((peer, at): PeerStatus => {
    const dyno = {
      app: app.id,
      type: 'server',
      phase: 'up',
      ...patch,
      ...(roles !== null && { replica: replicas[at] }),
    };
    const dynos = at < 2 && quantity > 0 ? [dyno] : [];
    return {
      peer,
      verdict: off.includes(peer) ? 'down' : 'alive',
      facts: peerFacts(peer, { format: peer === 'pi' ? format : 8, dynos } as never),
    } as never;
  });
  const members = new Map(
    HOSTS.map((name) => [name, { peer: name, name, state: 'member', since: { ms: 0 } }]),
  ) as never;
  const view = { ...emptyFold().view, members, apps: new Map([[app.id, app]]) };
  const server = { app, volume, engine: 'redis', users: [{ id: 'shop', name: 'shop' }] } as const;
  return { view, peers, server: { ...server, status: serverStatus(view, peers, server) } };
}

test.each<[string, Scene, string, RegExp]>([
  ['is healthy', {}, 'automatic', /^$/],
  ['has two hosts', { roles: TWO }, 'manual', /^info .*With a third/],
  ['lost its witness', { off: ['pi'] }, 'manual', /^warning .*"pi" is not reachable/],
  ['never had a follower', { roles: null }, 'no', /^info .*kith redis:follow/],
  ['just lost its follower', { off: ['birch'] }, 'no', /^warning .*"birch" is not reachable/],
  ['has a failing follower', { roles: BEHIND, birch: { problem: 'No room' } }, 'no', /^warning .*No room/],
  ['has a deaf follower', { birch: { fault: 'refuses', problem: 'Deaf' } }, 'no', /^warning .*Deaf/],
  ['is down on a full disk', { ash: { ...WAITING, fault: 'disk', problem: 'Full' } }, 'no', /Free space/],
  ['has a bad page', { ash: DAMAGED }, 'automatic', /^error .*A bad page.*"birch".*redis:switch[^,]*,[^,]*$/],
  ['has two bad copies', { ash: DAMAGED, birch: DAMAGED }, 'automatic', /^error .*restore a backup/],
  ['is full', { ash: FULL }, 'automatic', /^error .*Apps cannot write.*No memory.*ps:type/],
  [
    'awaits a booting primary',
    { off: ['ash'], birch: { doubt: 'restarted' } },
    'no',
    /^warning .*waits a few minutes/,
  ],
  [
    'has only a copy that lost data',
    { off: ['ash'], birch: { doubt: 'behind' } },
    'no',
    /^error .*has lost writes.*Start the missing host/,
  ],
  [
    'awaits a booting follower',
    { off: ['birch'], ash: { ...WAITING, state: 'idle', doubt: 'restarted' } },
    'no',
    /^warning .*waits a few minutes.*redis:switch/,
  ],
  ['is switching', { ash: WAITING }, 'no', /^warning .*not ready/],
  ['is scaled to zero', { roles: null, quantity: 0 }, 'no', /^warning .*"shop".*ps:scale/],
  ['lost its only host', { roles: null, off: ['ash'] }, 'no', /^error .*"shop".*volumes:recover/],
  [
    'waits for its voters',
    { ash: WAITING, off: ['birch', 'pi'] },
    'no',
    /^error .*"birch" or "pi".*redis:switch/,
  ],
])('doctor describes a server that %s', (_, scene, survives, text) => {
  const { view, peers, server } = build(scene);
  expect(server.status.survives).toBe(survives);
  const problems = serverProblems(view, peers, [server]).filter(({ isUnlisted }) => isUnlisted !== true);
  expect(problems.map(({ severity, message, hint }) => `${severity} ${message} ${hint}`).join()).toMatch(
    text,
  );
});

test.each<[Scene, string, string]>([
  [{}, 'birch (in sync)', 'automatic'],
  [
    { birch: { doubt: 'restarted' } },
    'birch (catching up)',
    'not possible. The follower on "birch" is not in sync',
  ],
])('gives one answer on whether the follower is in sync: %j', (scene, Follower, Failover) => {
  const facts = describeServer(build(scene).server.status, '');
  expect(facts).toMatchObject({ Follower, Failover });
});

test.each([
  ['lose transactions', 'drops-transactions', 'database_scripts_unsafe'],
  ['offer no TLS', 'no-tls', 'database_scripts_old'],
] as const)('doctor names a server whose scripts %s', (_, flaw, id) => {
  const { view, peers, server } = build({});
  expect(serverProblems(view, peers, [server], { known: () => ({ tag: 'other', flaw }) })).toMatchObject([
    { id },
  ]);
});

test.each([
  ['drops-transactions', 1],
  ['no-tls', 0],
] as const)('after a refusal of new scripts, doctor warns only of lost data: %s', (flaw, count) => {
  const { view, peers, server } = build({});
  const steps = new Map([[`server-scripts:${server.app.name}`, { tag: 'declined' } as const]]);
  expect(
    serverProblems({ ...view, steps }, peers, [server], { known: () => ({ tag: 'other', flaw }) }),
  ).toHaveLength(count);
});

test("an upgrade's next turn waits for a server that is down, but not for ever", () => {
  const [up, down] = [build({}).server, build({ off: ['ash'] }).server];
  expect(holdsNextTurn([up], 0)).toBe(false);
  expect(holdsNextTurn([up, down], 60_000)).toBe(true);
  expect(holdsNextTurn([up, down], 180_000)).toBe(false);
});

test.each<[Scene, string | null, RegExp]>([
  [{}, null, /switch.*birch/],
  [{}, 'pi', /switch.*pi/],
  [{}, 'ash', /done/],
  [{ ash: FULL }, null, /"switch".*birch/],
  [{ off: ['ash'], birch: { doubt: 'behind' } }, null, /force.*has lost acknowledged writes/],
  [{ roles: REPLACED, off: ['ash'], birch: { state: 'empty' } }, null, /force.*pi.*former follower/],
  [{ roles: null }, null, /refuse.*redis:follow/],
  [{ off: ['birch'] }, null, /refuse.*not reachable/],
  [{ roles: TWO, off: ['ash'] }, null, /force.*3 seconds.*went on alone/],
  [{ roles: BEHIND, off: ['ash'] }, null, /force.*a backup may be newer/],
  [{ roles: TWO, ash: WAITING, off: ['birch'] }, null, /force.*has taken over/],
  [{ off: ['ash'], birch: { state: 'empty' } }, null, /refuse.*incomplete/],
  [{ off: ['ash'] }, 'pi', /refuse.*no copy/],
  [{ off: ['ash', 'birch'] }, null, /refuse.*not reachable/],
])('plans the switch of %j to %s', (scene, name, plan) => {
  const asked = name === null ? null : { id: name, name };
  expect(JSON.stringify(planSwitch(build(scene).server.status, asked))).toMatch(plan);
});

function serverAlarms(scene: Scene) {
  const { view, peers, server } = build(scene);
  return alarmsAbout(/^(database|follower|damage|promotion)/, sightOf(view, peers, { servers: [server] }));
}

test.each<[Scene, string]>([
  [{ roles: { cause: 'switch' } }, 'up protected'],
  [{ roles: TWO }, 'up protected'],
  [{ ash: DAMAGED }, 'up protected damaged'],
  [{ roles: { ...BEHIND, cause: 'failover' } }, 'up unprotected failover'],
  [{ roles: { cause: 'forced' } }, 'up protected forced'],
  [{ off: ['ash'] }, 'down'],
  [{ roles: null }, 'up'],
  [{ roles: { ...BEHIND, version: 1 }, ash: { state: 'unknown', isOpen: false } }, 'up unprotected'],
  [{ quantity: 0 }, ''],
])('notifications see %j as "%s"', (scene, events) => {
  const found = serverAlarms(scene);
  const names = found.flatMap((each) => (each.state === 'unclear' ? [] : each.notice?.event));
  expect(names.join(' ').replaceAll('database.', '')).toBe(events);
});

test.each<[Scene, string, RegExp]>([
  [{ roles: TWO, off: ['ash'] }, 'host/ash', /Redis accepts no writes.*kith peers:recover ash/],
  [{ ash: WAITING, off: ['birch', 'pi'] }, 'host/birch', /cut off.*Redis accepts no writes/],
])("with %j, a host's message stands for that of the server", (scene, cause, text) => {
  const { view, peers, server } = build(scene);
  const alarms = alarmsAbout(/^(host|database)/, sightOf(view, peers, { servers: [server] }));
  expect(alarms.at(-1)).toMatchObject({ state: 'bad', coveredBy: cause });
  expect(JSON.stringify(alarms.find(({ subject }) => subject === cause))).toMatch(text);
});

test("a host's message announces a failover, and the server's own alarm follows if none comes", () => {
  const { view, peers, server } = build({ off: ['ash'] });
  const alarms = alarmsAbout(/^(host\/ash|database)/, sightOf(view, peers, { servers: [server] }));
  expect(JSON.stringify(alarms[0])).toMatch(/about to fail over, and may lack.*database\.failover/);
  expect([alarms[1]?.state, alarms[1]?.coveredBy]).toEqual(['bad', undefined]);
});

test('an absent follower that is out of sync hides no outage of its primary', () => {
  const [alarm] = serverAlarms({ roles: BEHIND, ash: WAITING, off: ['birch', 'pi'] });
  expect([alarm?.state, alarm?.coveredBy]).toEqual(['bad', undefined]);
});

test('a short outage does not delay the message that a server is unprotected', () => {
  let watch: Watch = new Map();
  for (let minute = 0; minute <= 10; minute += 1) {
    const alarms = serverAlarms({ roles: BEHIND, off: minute === 5 ? ['ash'] : [] });
    watch = nextWatch(watch, alarms, [], minute * 60_000);
  }
  expect([...watch.values()].at(-1)).toMatchObject({ isSteady: true, alarm: { state: 'bad' } });
});

test('a new channel is not told about an earlier failover', () => {
  const scene = { roles: { cause: 'failover' } } as const;
  expect(pastSubjects(build(scene).view)).toEqual([serverAlarms(scene).at(-1)?.subject]);
});

/** Differences from a server with unedited, older scripts. */
type Upgraded = Scene & {
  readonly scripts?: StepServer['scripts'];
  readonly engine?: StepServer['engine'];
  readonly slug?: object;
  readonly app?: object;
  readonly view?: object;
  readonly newer?: string;
};

function upgraded(scene: Upgraded): StepSight {
  const { view, peers, server } = build(scene);
  const slug = { id: 'old', stack: 'heroku-24', processTypes: { server: './start' }, ...scene.slug };
  const app = {
    ...server.app,
    stack: null,
    config: new Map(['KITH_PROVIDER', 'ADMIN_PASSWORD'].map((key) => [key, {}])),
    ports: new Map([['server', {}]]),
    current: 'one',
    releases: new Map([['one', { slug }]]),
    recent: { slugs: [{ slug }] },
    ...scene.app,
  };
  const { engine = 'redis', scripts = { tag: 'other', flaw: null } } = scene;
  return {
    view: { ...view, ...scene.view },
    peers: peers.map((each) => ({
      ...each,
      facts: { ...each.facts, version: each.peer === scene.newer ? '2.0.0' : '1.0.0' },
    })),
    servers: [{ ...server, app, engine, scripts, shipped: 'new' }],
  } as never;
}

const stepOf = (kind: keyof typeof SERVER_STEPS, scene: Upgraded) =>
  SERVER_STEPS[kind].find(upgraded(scene))[0];

const ORDERED = { steps: new Map([['server-scripts:kith-redis', { tag: 'ordered', target: 'new' }]]) };

test.each<[string, Upgraded, string | undefined]>([
  ['has older scripts', {}, 'pending'],
  ['is scaled to 0', { quantity: 0 }, 'pending'],
  ['has current scripts', { scripts: { tag: 'current' }, ash: WAITING }, undefined],
  [
    'does not serve yet after the update',
    { scripts: { tag: 'current' }, ash: WAITING, view: ORDERED },
    'pending',
  ],
  ['has edited scripts', { scripts: { tag: 'edited' } }, 'declined'],
  [
    'was rolled back',
    { app: { recent: { slugs: [{ slug: {} }, { slug: { commit: 'new' } }] } } },
    'declined',
  ],
  ['is in a downgraded cluster', { view: { upgrade: { mayDowngrade: true } } }, 'declined'],
  ['has scripts that cannot be read', { scripts: null }, 'blocked'],
  ['is down', { off: ['ash'] }, 'blocked'],
  ['cannot reach its follower', { off: ['birch'] }, 'blocked'],
  ['may have the scripts of a newer host', { newer: 'pi', off: ['pi'] }, 'blocked'],
  ['would get another stack', { app: { stack: 'debian-13' } }, 'blocked'],
  [
    'has a stack that some hosts lack',
    { app: { stack: 'debian-13' }, slug: { stack: 'debian-13' } },
    'manual',
  ],
])('the upgrade step for the scripts of a server that %s', (_, scene, state) => {
  expect(stepOf('server-scripts', scene)?.state).toBe(state);
});

test('an order to update scripts does not cover code that is deployed later', () => {
  expect(stepOf('server-scripts', { slug: { id: 'mine' } })?.target).not.toBe(
    stepOf('server-scripts', {})?.target,
  );
});

const EDITED: Upgraded = { scripts: { tag: 'edited' } };

test.each<[string, Upgraded, Upgraded, string]>([
  ['covers the edited scripts that it was given for', EDITED, EDITED, 'perform'],
  ['spares scripts that turn out to be edited', { scripts: null }, EDITED, 'end'],
  ['spares a later edit', {}, { ...EDITED, slug: { id: 'mine' } }, 'end'],
  [
    'spares a rollback',
    {},
    { app: { recent: { slugs: [{ slug: {} }, { slug: { commit: 'new' } }] } } },
    'end',
  ],
])('an order, even if it is repeated, %s', (_, before, after, move) => {
  const peer = new TestPeer(0);
  peer.run({
    type: 'cluster.found',
    name: 'home',
    peer: peer.id,
    caCert: 'cert',
    caKey: sealed('key'),
    key: 'k1',
  });
  const sight = (scene: Upgraded): StepSight => ({ ...upgraded(scene), view: peer.view });
  for (const scene of [before, after])
    peer.run(chooseSteps(sight(scene), 'apply', ['server-scripts:kith-redis']));
  expect(nextMove(sight(after), 0, 'UTC').tag).toBe(move);
});

test('an upgrade offers a follower only to a server that never had the choice', () => {
  expect(stepOf('server-follower', { roles: null })?.state).toBe('pending');
  const slug = { processTypes: { server: './start --takes-orders' } };
  expect(stepOf('server-follower', { roles: null, slug })).toBeUndefined();
});

function recorded(kind: string, tag: string) {
  return { steps: new Map([[`${kind}:kith-redis`, { tag, target: '' }]]) };
}

test('the step for a follower is neither ready nor done while no host can take one', () => {
  const off = ['birch', 'pi'];
  expect(stepOf('server-follower', { roles: null, off })).toMatchObject({
    state: 'blocked',
    note: expect.stringContaining('"birch" is not reachable'),
  });
  const view = recorded('server-follower', 'ordered');
  expect(stepOf('server-follower', { roles: { follower: null }, off, view })?.note).toMatch(/no follower/);
  expect(stepOf('server-follower', { quantity: 0, view })?.note).toMatch(/scaled to 0/);
});

test.each(['server-scripts', 'server-follower'] as const)(
  'a failed %s names the host that it waits for',
  (kind) => {
    const scene = { scripts: { tag: 'current' }, view: recorded(kind, 'failed') } as const;
    expect(stepOf(kind, { ...scene, off: ['ash'] })).toMatchObject({
      state: 'blocked',
      note: expect.stringMatching(/"ash" is not reachable.*continues by itself/),
    });
    expect(stepOf(kind, { ...scene, ash: WAITING })?.state).toBe('pending');
  },
);

test.each([
  ['ordered', null, 'pending'],
  ['failed', 'No room', 'blocked'],
  ['failed', null, 'pending'],
  ['declined', 'No room', undefined],
])('the step for a history that is %s, with the problem %s', (tag, problem, state) => {
  const histories = new Map([[build({}).server.app.id, { isOn: true, problem }]]);
  const view = { ...recorded('server-history', tag), histories };
  expect(stepOf('server-history', { engine: 'postgresql', view })?.state).toBe(state);
});

test('a failure lasts until the server has finished the work', () => {
  const scripts = { scripts: { tag: 'current' }, view: recorded('server-scripts', 'failed') } as const;
  expect(lateSuccesses(upgraded({ ...scripts, ash: WAITING }), [])).toEqual([]);
  expect(lateSuccesses(upgraded({ ...scripts, quantity: 0 }), [])).toMatchObject([{ failure: null }]);
  const histories = new Map([[build({}).server.app.id, { isOn: true, problem: null }]]);
  const sight = upgraded({
    engine: 'postgresql',
    view: { ...recorded('server-history', 'failed'), histories },
  });
  expect(lateSuccesses(sight, [])).toEqual([]);
  expect(lateSuccesses(sight, ['server-history:kith-redis'])).toHaveLength(1);
});

test.each([
  [0, EXPECTED_MS],
  [1, undefined],
])('a new server that starts after %i crashes gets the hold %s', (crashes, holdMs) => {
  const { view, peers, server } = build({ roles: null, dyno: { phase: 'starting', crashes } });
  const down = serverProblems(view, peers, [server]).filter(({ id }) => id === 'database_down');
  expect(down.map((each) => each.holdMs)).toEqual([holdMs]);
});

test.each<[Scene, string, string, boolean]>([
  [{ ash: FULL }, 'memory_full', 'No memory', true],
  [{ ash: { fault: 'refuses', problem: 'It refuses: hunter2' } }, 'refuses', 'It refuses$', true],
  [{ roles: null, off: ['ash'] }, 'unreachable', 'not reachable', true],
  [{ roles: null, quantity: 0 }, 'scaled', 'scaled to 0', false],
])('the incident of the server %j keeps the fault %s', (scene, fault, reason, isSent) => {
  const { view, peers, server } = build(scene);
  const sight = sightOf(view, peers, { servers: [server] });
  const alarms = alarmsIn(sight, null);
  expect(alarms.some(({ subject }) => subject.startsWith('database/'))).toBe(isSent);
  expect(
    incidentAlarms(sight, alarms).filter(({ subject }) => subject.startsWith('database/')),
  ).toMatchObject([{ account: { fault, reason: expect.stringMatching(reason) } }]);
});
