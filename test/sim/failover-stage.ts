import { REPLICATION_TYPE, SERVER_COMMAND } from '../../src/lib/databases/takes-orders.ts';
import type { AddonId, AppId, AttachmentId, PeerId, VolumeId } from '../../src/ids.ts';
import { currentSlug } from '../../src/ledger/releases/current-release.ts';
import { uuidOf } from '../../src/lib/names/uuid-of.ts';
import type { Command } from '../../src/ledger/command.ts';
import type { Roles } from '../../src/ledger/volumes/roles-types.ts';
import { firstRoles, isNewer } from '../../src/ledger/volumes/roles.ts';
import type { FaultKind } from './faults.ts';
import type { SimPeer } from './sim-peer.ts';
import { SimRoles } from './sim-roles.ts';
import { SimServers } from './sim-servers.ts';
import { mustComeToRest, sendHome } from './sim-homes.ts';
import { Stage } from './stage.ts';

export const VOLUME = '00000000-0000-4000-8000-000000000001' as VolumeId;
const COPY = '0'.repeat(16);

/** All faults that leave the disks intact. */
export const KINDS: readonly FaultKind[] = [
  'agent-crash',
  'host-kill',
  'power-loss',
  'all-die',
  'slow-disk',
  'clock-skew',
  'clock-jump',
  'stall',
  'freeze',
  'dyno-crashes',
  'boot-failures',
  'engine-away',
  'split',
  'isolate',
  'one-way',
  'cut-link',
  'flap',
  'reset',
  'stragglers',
  'slow-network',
  'drain',
];
const BLOWS = 8;

/** A cluster with one database server, whose follower is in sync. */
export class FailoverStage extends Stage {
  readonly id: AppId;
  readonly servers = new SimServers(this.sim);
  readonly keepers = new SimRoles(this.sim, this.servers);

  constructor(peers: number, seed = 1, kinds: readonly FaultKind[] = []) {
    super(peers, seed, kinds);
    // The policy gives a database server only backups, which are not simulated.
    this.hasPolicy = false;
    const at = this.peer(0);
    const app = (this.id = this.create(at, 'database'));
    const ref = { app, volume: VOLUME };
    this.deploy(at, app, 'one', null, { server: SERVER_COMMAND });
    this.do(at, { type: 'volume.create', ...ref, name: 'data', place: { peer: at.peer, copy: COPY } });
    this.do(at, { type: 'volume.ready', ...ref, by: at.peer, copy: COPY });
    this.do(at, { type: 'volume.mount', ...ref, mount: { process: 'server', path: '/app/data' } });
    for (const process of ['server', REPLICATION_TYPE])
      this.do(at, { type: 'port.open', app, process, number: null });
    const updates = [
      { type: 'web', quantity: 0 },
      { type: 'server', quantity: 1 },
    ];
    this.do(at, { type: 'formation.scale', app, updates });
    this.do(at, this.wish(true));
    this.untilSafe();
  }

  wish(isOn: boolean, peer: PeerId | null = null): Command {
    const wish = { engine: 'postgresql', isOn, peer, secret: new Uint8Array() } as const;
    return { type: 'volume.replicate', app: this.id, volume: VOLUME, wish };
  }

  /** The newest roles in any running peer's ledger. */
  get roles(): Roles {
    return this.peers
      .flatMap((peer) =>
        peer.isRunning() ? (peer.state.fold.view.apps.get(this.id)?.volumes.get(VOLUME)?.roles ?? []) : [],
      )
      .reduce((a, b) => (isNewer(b, a) ? b : a), firstRoles({ peer: this.peer(0).peer, copy: COPY }));
  }

  /** The hosts of the three roles. A role that is not filled goes to the first host. */
  cast(): Record<'primary' | 'follower' | 'witness', SimPeer> {
    const { primary, follower, witness } = this.roles;
    const host = (id?: PeerId | null): SimPeer => this.peers.find(({ peer }) => peer === id) ?? this.peer(0);
    return { primary: host(primary.peer), follower: host(follower?.peer), witness: host(witness) };
  }

  get isServing(): boolean {
    return this.sim.clock.now - this.servers.servedAt < 600;
  }

  untilSafe(withinMs = 120_000): void {
    const isSafe = (): boolean => {
      const { isInSync, witness } = this.roles;
      const needsWitness = this.peers.filter((peer) => peer.isRunning()).length > 2;
      return (
        this.isServing && isInSync && (witness !== null || !needsWitness) && this.up(this.id).length === 2
      );
    };
    this.until('the server works and its follower is in sync', isSafe, withinMs);
    this.run(1_000);
  }

  /** The longest time without writes during the next `ms`. */
  pauseIn(ms: number): number {
    this.servers.pauseMsMax = 0;
    this.run(ms);
    return this.servers.pauseMsMax;
  }

  restart(at: SimPeer): void {
    this.ask(at, { type: 'formation.restart', app: this.id, process: null, index: null });
  }

  /** Returns a function that cuts the host's power and puts its disk back to this moment. */
  snapshot(host: SimPeer): () => void {
    const restore = host.disk.backup();
    const copies = () => [...this.servers.copies.values()].filter((copy) => copy.host === host);
    const logs = new Map(copies().map((copy) => [copy, copy.log?.slice()]));
    return () => {
      host.crash('power-off');
      restore();
      host.isRestored = true;
      this.keepers.hasForgotten = true;
      for (const copy of copies()) copy.log = logs.get(copy) ?? null;
    };
  }

  setDisk(host: SimPeer, trouble: string | null, freeMiB = trouble === 'full' ? 0 : 45_000): void {
    this.servers.unwritable[trouble === null ? 'delete' : 'add'](host);
    this.keepers.full = trouble === null ? null : host;
    const disk = { freeMiB, totalMiB: 100_000, ...(trouble !== null && { trouble }) };
    host.dispatch({ tag: 'resources', disk, memoryUsedMiB: 0 });
  }

  /** The host's card stops its server for `ms` in every 15 s, while its agent goes on. */
  stallCard(host: SimPeer, ms: number, times: number): void {
    const { clock } = this.sim;
    for (let count = 0; count < times; count += 1)
      clock.after(count * 15_000, () => this.servers.frozen.set(host, clock.now + ms));
  }

  freeze(host: SimPeer, ms: number): void {
    host.suspend(ms);
    this.servers.frozen.set(host, this.sim.clock.now + ms);
  }
}

/** Deploys an app that has a database on the stage's server. */
export function appWithDatabase(stage: FailoverStage, name: string, quantity = 1): AppId {
  const at = stage.peer(0);
  const app = stage.create(at, name);
  stage.do(at, {
    type: 'addon.create',
    app,
    addon: uuidOf('addon', name) as AddonId,
    name: `${name}-data`,
    service: 'kith-postgresql',
    plan: 'basic',
    prefix: 'DATABASE',
    willSet: [],
    options: new Uint8Array([3]),
    attachment: { id: uuidOf('attachment', name) as AttachmentId, name: 'DATABASE' },
    confirm: null,
  });
  stage.until('the add-on is attached', () => stage.app(at, app).attachments.size === 1, 120_000);
  stage.deploy(at, app);
  // The API answers only then.
  const hasSlug = (peer: SimPeer): boolean => currentSlug(stage.app(peer, app)) !== null;
  stage.until('all hosts know the release', () => stage.peers.every(hasSlug), 3_000);
  stage.do(at, { type: 'formation.scale', app, updates: [{ type: 'web', quantity }] });
  stage.until(`${name} is up`, () => stage.up(app).length === quantity, 10_000);
  stage.run(2_000);
  return app;
}

/** Aims faults at the three roles, on top of random ones. Returns how often the primary changed. */
export function playFailover(seed: number, flaw: SimServers['flaw'] = null): number {
  const stage = new FailoverStage([3, 2, 3, 4][seed % 4] ?? 3, seed, KINDS);
  const { servers, keepers } = stage;
  const { random, faults } = stage.sim;
  const hasReturns = seed % 4 === 2;
  if (hasReturns) {
    for (const peer of stage.peers) stage.setDisk(peer, null);
    sendHome(stage, (from, peer) => keepers.dispatch(from, { tag: 'target', peer }));
  }
  Object.assign(servers, { flaw, orderMsMax: random.pick([50, 300, 3_000]) });
  keepers.loss = random.pick([0, 0.1, 0.4]) ?? 0;
  faults.run(random.between(8_000, 80_000));
  for (let blow = 0; blow < BLOWS; blow += 1) {
    strike(stage);
    // Races are likeliest just after the roles have changed.
    if (random.chance(0.5)) {
      runToChange(stage);
      strike(stage);
    }
    stage.run(random.between(0, random.chance(0.05) ? 80_000 : 12_000));
    keepers.full = null;
    if (random.chance(0.3)) servers.broken.clear();
    stage.heal();
    for (const peer of stage.peers) peer.start();
    runToChange(stage);
  }
  faults.end();
  keepers.loss = 0;
  servers.broken.clear();
  // Outlasts the longest back-off of a crashed dyno.
  stage.untilSafe(1_800_000);
  if (hasReturns) mustComeToRest(stage, () => [stage.cast().primary, stage.cast().follower]);
  return stage.roles.epoch - 1;
}

/** Pairs a fault of one disk with another fault. After a disk has lost data, commits may end up in a kept copy. */
export function playDisks(seed: number): void {
  const stage = new FailoverStage([3, 2, 3, 4][seed % 4] ?? 3, seed);
  const { servers, keepers } = stage;
  const { random } = stage.sim;
  for (let round = 0; round < 4; round += 1) {
    const host = random.pick(Object.values(stage.cast())) ?? stage.peer(0);
    const revert = stage.snapshot(host);
    const wait = (): void =>
      stage.run(random.between(0, random.pick([3_000, 15_000, 15_000, 80_000, 220_000]) ?? 0));
    const goBack = (): void => {
      servers.isLossExpected = true;
      if (random.chance(0.4)) for (const peer of stage.peers) peer.crash('power-off');
      // Kith cannot come back from the loss of the only copy.
      if (servers.copies.size === copies.size && [...servers.copies.keys()].every((copy) => copies.has(copy)))
        revert();
      for (const peer of stage.peers) if (peer === host || random.chance(0.5)) peer.start();
    };
    const copies = new Set(servers.copies.keys());
    const faults: readonly (() => unknown)[] = [
      goBack,
      goBack,
      () => stage.setDisk(host, random.pick(['full', 'failing', 'hung']) ?? null),
      () => servers.refusing.add(host),
      () => servers.damaged.add(host),
    ];
    const pair = [() => strike(stage), random.pick(faults)];
    stage.run(random.between(0, 10_000));
    for (const fault of random.chance(0.5) ? pair : pair.reverse()) {
      fault?.();
      wait();
    }
    for (const hosts of [servers.broken, servers.refusing, servers.damaged]) hosts.clear();
    stage.heal();
    for (const peer of stage.peers) peer.start();
    stage.setDisk(host, null);
    stage.run(20_000);
    stage.untilSafe(600_000);
    servers.isLossExpected = keepers.hasForgotten = false;
  }
}

function runToChange(stage: FailoverStage): void {
  const { version } = stage.roles;
  for (let ms = 0; ms < 10_000 && stage.roles.version === version; ms += 50) stage.run(50);
}

function strike(stage: FailoverStage): void {
  const { random, network, clock } = stage.sim;
  const { primary, follower, witness } = stage.cast();
  const host = random.pick([primary, primary, follower, witness]) ?? primary;
  const other = random.pick(stage.peers.filter((peer) => peer !== host)) ?? host;
  const ms = random.between(1_000, 15_000);
  const blows: readonly (() => unknown)[] = [
    () => host.crash('power-off'),
    () => host.crash('agent-down'),
    () => stage.split([host]),
    () => network.cut(host.peer, other.peer),
    () => host.stall(ms, 'serving'),
    () => stage.freeze(host, ms),
    () => stage.servers.frozen.set(host, clock.now + ms),
    () => stage.stallCard(follower, ms / 2, 4),
    () => (stage.keepers.full = host),
    () => stage.servers.broken.add(host),
    () => stage.restart(host),
    () => stage.keepers.dispatch(primary, { tag: 'target', peer: other.peer }),
  ];
  random.pick(blows)?.();
}
