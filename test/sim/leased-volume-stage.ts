import type { AppId, VolumeId } from '../../src/ids.ts';
import type { Volume } from '../../src/ledger/volumes/volume-types.ts';
import { areWritersLeased } from '../../src/peer/leases/leased-writers.ts';
import type { FaultKind } from './faults.ts';
import type { SimPeer } from './sim-peer.ts';
import { watchSingleCopy } from './single-copy.ts';
import { DRIFT, LEASE_FAULTS, restartAgents, WORKER } from './singleton-stage.ts';
import { Stage } from './stage.ts';
import { FORMAT_WITH_PLEDGES } from '../../src/ledger/format.ts';

export const VOLUME = '11111111-1111-4111-8111-111111111111' as VolumeId;
const DYNOS = 3;
const BLOWS = 6;

/**
 * A volume on the first host, mounted by a web dyno, a worker and another app. The hosts announce an older format, so
 * the majority grants its lease. Moves need nobody's consent.
 */
export class LeasedVolumeStage extends Stage {
  readonly ref: { readonly app: AppId; readonly volume: VolumeId };
  readonly copies: ReadonlySet<string>;
  #made = 0;

  constructor(peers: number, seed = 1, kinds: readonly FaultKind[] = []) {
    super(peers, seed, kinds);
    // These scenarios choose the moment at which leases begin.
    this.hasPolicy = false;
    // Shares need Docker.
    for (const peer of this.peers) peer.runtimeKind = 'docker';
    for (const peer of this.peers) peer.format = FORMAT_WITH_PLEDGES - 1;
    restartAgents(this.peers);
    this.copies = watchSingleCopy(this.peers);
    const at = this.peer(0);
    const [app, other] = [this.create(at, 'notes'), this.create(at, 'viewer')];
    const ref = (this.ref = { app, volume: VOLUME });
    for (const each of [app, other]) this.deploy(at, each);
    this.do(at, {
      type: 'volume.create',
      ...ref,
      name: 'data',
      place: { peer: at.peer, copy: this.#copy() },
    });
    this.#confirmCopies();
    this.do(at, { type: 'volume.mount', ...ref, mount: { process: 'web', path: '/data' } });
    const from = { owner: app, volume: VOLUME, isReadOnly: false };
    this.do(at, { type: 'volume.share', app, process: WORKER, path: '/data', from });
    this.do(at, { type: 'volume.share', app: other, process: 'web', path: '/data', from });
    this.do(at, { type: 'formation.scale', app, updates: [{ type: WORKER, quantity: 1 }] });
    this.until('the dynos are up', () => this.serves(at), 60_000);
  }

  serves(peer: SimPeer): boolean {
    const up = [...peer.runtime.processes.values()].filter(
      ({ isUp, isEnding, life }) => isUp && !isEnding && life.slot.volumes.length > 0,
    );
    return up.length === DYNOS;
  }

  volume(at: SimPeer): Volume | undefined {
    return at.isRunning() ? at.state.fold.view.apps.get(this.ref.app)?.volumes.get(VOLUME) : undefined;
  }

  wish(failover: 'auto' | 'manual'): void {
    this.do(this.peer(0), { type: 'volume.mirror', ...this.ref, wish: { isOn: true, peer: null, failover } });
  }

  areLeased(at: SimPeer): boolean {
    const mount = { volume: VOLUME, copy: this.volume(at)?.place.copy ?? '' };
    return areWritersLeased(at.state, mount, at.runtime.guards.uptime);
  }

  leased(): this {
    const at = this.peer(0);
    this.wish('auto');
    this.until('all dynos have leases', () => this.areLeased(at) && this.serves(at), 150_000);
    return this;
  }

  seize(to: SimPeer): void {
    const source = this.volume(to)?.place.copy;
    if (source === undefined) return;
    const part = {
      ...this.ref,
      source,
      copy: this.#copy(),
      handover: { cause: 'failover', asOf: 0 },
    } as const;
    this.ask(to, { type: 'volume.handOver', to: to.peer, parts: [part] });
  }

  #copy(): string {
    return String((this.#made += 1)).padStart(16, '0');
  }

  #confirmCopies(): void {
    for (const peer of this.peers) {
      const { place, ready } = this.volume(peer) ?? {};
      if (place?.peer === peer.peer && ready === false)
        this.ask(peer, { type: 'volume.ready', ...this.ref, by: peer.peer, copy: place.copy });
    }
    this.sim.clock.after(200, () => this.#confirmCopies());
  }
}

/** Moves the volume at random moments during long faults. Returns the number of copies that had dynos. */
export function playLeasedVolume(seed: number): number {
  const kinds = LEASE_FAULTS.filter((kind) => !['leave', 'remove', 'drain'].includes(kind));
  const stage = new LeasedVolumeStage(3 + (seed % 3), seed, kinds);
  const { random, faults } = stage.sim;
  if (seed % 2 === 0)
    stage.do(stage.peer(0), { type: 'formation.singleton', app: stage.ref.app, process: WORKER, on: true });
  stage.leased();
  faults.run(random.between(6_000, 40_000));
  for (let blow = 0; blow < BLOWS; blow += 1) {
    for (const { runtime } of stage.peers) runtime.guards.drift(random.chance(0.5) ? 1 - DRIFT : 1 + DRIFT);
    strike(stage, stage.peers.find((peer) => stage.serves(peer)) ?? stage.peer(0));
    stage.run(random.between(0, 30_000));
  }
  faults.end();
  stage.run(30_000);
  const isServed = (peer: SimPeer): boolean =>
    stage.volume(peer)?.place.peer === peer.peer && stage.serves(peer);
  stage.until('the dynos are up again', () => stage.peers.some(isServed), 180_000);
  return stage.copies.size;
}

function strike(stage: LeasedVolumeStage, writer: SimPeer): void {
  const { random } = stage.sim;
  const ms = random.between(5_000, 70_000);
  const how = random.pick(['split', 'amnesia', 'adopt', 'freeze', 'suspend', 'kill', 'none'] as const);
  if (how === 'split' || how === 'amnesia' || how === 'adopt') stage.split([writer]);
  if (how === 'freeze') writer.stall(ms);
  if (how === 'suspend') writer.suspend(ms);
  if (how === 'kill') writer.crash('agent-down');
  for (const share of [0.2, 0.3, 0.5]) {
    if (random.chance(0.5)) stage.seize(random.pick(stage.sim.members()) ?? writer);
    stage.run(Math.floor(ms * share));
    if (how === 'amnesia' && share === 0.2)
      restartAgents(stage.sim.members().filter((peer) => peer !== writer));
    if (how === 'adopt') restartAgents([writer]);
  }
  stage.heal();
  writer.start();
}
