import type { AppId, PeerId, VolumeId } from '../../src/ids.ts';
import { mirrorOf, writerOf } from '../../src/ledger/volumes/holders.ts';
import type { MirrorWish } from '../../src/ledger/volumes/mirror-types.ts';
import type { Volume } from '../../src/ledger/volumes/volume-types.ts';
import { KINDS } from './failover-stage.ts';
import type { FaultKind } from './faults.ts';
import { SimMirrors } from './sim-mirrors.ts';
import type { SimPeer } from './sim-peer.ts';
import { mustComeToRest, sendHome } from './sim-homes.ts';
import { Stage } from './stage.ts';
import { watchSingleCopy } from './single-copy.ts';
import { DEFAULT_POLICY } from '../../src/ledger/protection/policy.ts';
import { isCountedOn } from '../../src/peer/leases/farewell.ts';
import { WAIT_MS } from '../../src/data/live-copies/failover-wait.ts';

const VOLUMES = ['00000000-0000-4000-8000-00000000000a', '00000000-0000-4000-8000-00000000000b'] as [
  VolumeId,
  VolumeId,
];
const BLOWS = 5;

/** An app whose two dynos mount the same volumes. The policy gives them mirrors, and failover from three hosts on. */
export class MirrorStage extends Stage {
  readonly id: AppId;
  readonly mirrors: SimMirrors;
  readonly files: SimMirrors['files'];

  constructor(peers: number, seed = 1, kinds: readonly FaultKind[] = [], volumeCount = 2) {
    super(peers, seed, kinds);
    const volumes = [VOLUMES[0], ...VOLUMES.slice(1, volumeCount)] as const;
    this.mirrors = new SimMirrors(this.sim, volumes);
    this.files = this.mirrors.files;
    watchSingleCopy(this.peers);
    const at = this.peer(0);
    const app = (this.id = this.create(at, 'notes'));
    for (const [n, volume] of volumes.entries()) {
      this.do(at, {
        type: 'volume.create',
        app,
        volume,
        name: `data${n}`,
        place: { peer: at.peer, copy: `${n}`.repeat(16) },
      });
      this.run(1_000);
      this.do(at, { type: 'volume.mount', app, volume, mount: { process: 'web', path: `/app/data${n}` } });
    }
    this.until(
      'the policy asks for mirrors',
      () => this.volumes(at).every(({ mirror }) => mirror?.isOn),
      20_000,
    );
    this.deploy(at, app);
    this.do(at, { type: 'formation.scale', app, updates: [{ type: 'web', quantity: 2 }] });
    this.untilSafe();
  }

  /** As `kith protection:set failover=fast`. */
  fast(): this {
    this.policy().set(this.peer(0), { ...DEFAULT_POLICY, pace: 'fast' });
    this.files.waitMs = WAIT_MS.fast;
    this.run(3_000);
    this.untilSafe();
    return this;
  }

  /** Ends the agent after its farewell, and moves no volume. */
  close(host: SimPeer, why: 'shutdown' | 'restart'): void {
    host.dispatch({ tag: 'closing', why });
    for (let ms = 0; ms < 8_000 && host.isRunning() && isCountedOn(host.state); ms += 10) this.run(10);
    host.crash(why === 'shutdown' ? 'power-off' : 'agent-down');
  }

  /** Reboots the host with the ledger and the votes of an image. */
  restoreDisk(host: SimPeer, restore: () => void): void {
    host.crash('power-off');
    restore();
    host.isRestored = true;
    for (const voters of this.mirrors.voters) voters.hasForgotten = true;
    host.start();
  }

  wish(at: SimPeer, wish: Partial<MirrorWish>): void {
    for (const { id: volume } of this.volumes(at))
      this.do(at, {
        type: 'volume.mirror',
        app: this.id,
        volume,
        wish: { isOn: true, peer: null, failover: 'auto', ...wish },
      });
  }

  volumes(at = this.peers.findLast((peer) => peer.isRunning())): readonly Volume[] {
    return at === undefined ? [] : [...this.app(at, this.id).volumes.values()];
  }

  /** A role that is not filled goes to the first host. */
  cast(): Record<'writer' | 'holder' | 'witness', SimPeer> {
    const [volume] = this.volumes();
    const host = (id?: PeerId | null): SimPeer => this.peers.find(({ peer }) => peer === id) ?? this.peer(0);
    return {
      writer: host(volume && writerOf(volume)),
      holder: host(volume && mirrorOf(volume)?.peer),
      witness: host(volume?.mirror?.roles?.witness),
    };
  }

  serves(host: SimPeer): boolean {
    return this.up(this.id).join() === `${host.name} web.1,${host.name} web.2`;
  }

  /** Ends the faults of disks and network. */
  repair(): void {
    for (const voters of this.mirrors.voters) voters.full = null;
    this.files.full.clear();
    this.files.traps.clear();
    for (const peer of this.peers) if (peer.trouble !== null) peer.setDisk(null);
    this.heal();
  }

  untilSafe(withinMs = 120_000): void {
    const isSafe = (volume: Volume): boolean =>
      (this.files.fedAgeMs(this.cast().writer, `${mirrorOf(volume)?.copy}`) ?? Infinity) < 5_000 &&
      volume.mirror?.roles?.isInSync === (volume.mirror?.failover === 'auto');
    this.until(
      'the app serves and its mirrors are current',
      () => this.serves(this.cast().writer) && this.volumes().every(isSafe),
      withinMs,
    );
    this.run(4_000);
  }
}

/** Aims faults at the three roles, on top of random ones. Returns how many takeovers lost writes. */
export function playMirrors(seed: number): number {
  const stage = new MirrorStage([3, 3, 4, 5][seed % 4] ?? 3, seed, KINDS);
  const { mirrors, files } = seed % 5 === 1 ? stage : stage.fast();
  // The other seeds keep the bound on lost writes. The cluster's size also depends on the seed.
  const hasBadDisks = seed % 3 !== 0;
  const { random, faults } = stage.sim;
  if (seed % 2 === 0) sendHome(stage, (from, to) => mirrors.move(from, to));
  for (const voters of mirrors.voters) voters.loss = random.pick([0, 0.1, 0.5]) ?? 0;
  faults.run(random.between(8_000, 60_000));
  for (let blow = 0; blow < BLOWS; blow += 1) {
    strike(stage);
    if (hasBadDisks) spoil(stage);
    // Races are likeliest during a move, and when the holder claims.
    stage.run(random.pick([random.between(0, 2_000), random.between(22_000, 28_000), 70_000]) ?? 0);
    if (random.chance(0.6)) strike(stage);
    stage.run(random.pick([0, 0, 30_000, 310_000]) ?? 0);
    stage.repair();
    for (const peer of stage.peers) if (random.chance(0.8)) peer.start();
    stage.run(random.between(0, 45_000));
  }
  faults.end();
  for (const peer of stage.peers) peer.start();
  for (const voters of mirrors.voters) voters.loss = 0;
  // Outlasts the longest back-off of a crashed dyno.
  stage.untilSafe(1_800_000);
  stage.run(20_000);
  files.emptyTrash();
  if (
    !files.hasGoneBack &&
    !files.losses.every(({ content }) =>
      files.trash.some((folder) => folder.isKept && folder.content === content),
    )
  )
    throw new Error('Writes that a takeover left behind are not kept');
  if (seed % 2 === 0) mustComeToRest(stage, () => [stage.cast().writer, stage.cast().holder]);
  return files.losses.length;
}

/** A disk rots, loses its cache or goes back to an image. Often the volume or its mirror then moves without the holder. */
function spoil(stage: MirrorStage): void {
  const { random } = stage.sim;
  const { writer, holder, witness } = stage.cast();
  const host = random.pick([writer, writer, holder]) ?? writer;
  const isUnseen = random.chance(0.5);
  if (isUnseen) (host === writer ? holder : writer).crash('power-off');
  if (random.chance(0.4)) stage.files.rot(host);
  else {
    host.crash('power-off');
    stage.files.goBack(host, random.pick([5_000, 90_000]) ?? 0);
    for (const voters of stage.mirrors.voters) voters.noteLostRounds(witness);
    host.start();
  }
  if (!isUnseen) return;
  stage.run(random.between(5_000, 40_000));
  if (random.chance(0.6)) stage.mirrors.move(writer, witness.peer);
  else if (writer.isRunning() && writer.trouble === null) stage.wish(writer, { peer: witness.peer });
}

export function strike(stage: MirrorStage): void {
  const { random, network } = stage.sim;
  const { writer, holder, witness } = stage.cast();
  const host = random.pick([writer, writer, holder, witness]) ?? writer;
  const other = random.pick(stage.peers.filter((peer) => peer !== host)) ?? host;
  const blows: readonly (() => unknown)[] = [
    () => host.crash('power-off'),
    () => host.crash('agent-down'),
    () => stage.split([host]),
    () => stage.split([holder, witness]),
    () => network.cut(host.peer, other.peer),
    () => host.stall(random.between(1_000, 40_000), 'serving'),
    () => host.setDisk(random.pick(['full', 'read-only', 'failing', 'hung'] as const) ?? null),
    () => writer.setDisk('read-only'),
    () => stage.files.full.add(holder),
    () => ((random.pick(stage.mirrors.voters) ?? stage.mirrors.voters[0]).full = host),
    () => stage.mirrors.move(writer, other.peer),
    () => stage.mirrors.move(writer, holder.peer),
  ];
  random.pick(blows)?.();
}
