import { createHash } from 'node:crypto';
import type { RouterState } from '../../src/hosts/membership/types.ts';
import type { BlobId, ClusterId, Epoch, PeerId, ReleaseId } from '../../src/ids.ts';
import type { Reach } from '../../src/facts.ts';
import type { CommandResult } from '../../src/ledger/command.ts';
import type { Duty } from '../../src/ledger/duty.ts';
import { applyOps, emptyFold } from '../../src/ledger/fold.ts';
import { promotionOf } from '../../src/ledger/pipelines/pipeline-duties.ts';
import { RELEASE_TYPE } from '../../src/ledger/releases/release-status.ts';
import { createSigner, type Signer } from '../../src/ledger/signing.ts';
import { readAddressRecords } from '../../src/peer/address-book.ts';
import { type PeerBoot, restorePeer, startPeer } from '../../src/peer/create.ts';
import type { PeerEffect } from '../../src/peer/effects.ts';
import type { PeerEvent } from '../../src/peer/events.ts';
import { holdersIn } from '../../src/peer/holders.ts';
import { stepPeer } from '../../src/peer/step-peer.ts';
import type { GossipMessage, PeerMessage } from '../../src/peer/messages.ts';
import { isRemoved } from '../../src/peer/membership-part.ts';
import { standingOps } from '../../src/peer/standing-part.ts';
import type { PeerIdentity, PeerState } from '../../src/peer/state.ts';
import { formatPlace, multiaddrOfPlace } from '../../src/place.ts';
import type { SlotVolume } from '../../src/dynos/placement/types.ts';
import { peerStatusesIn } from '../../src/peer/peer-statuses.ts';
import { oneOffVolumes } from '../../src/dynos/placement/slot-volumes.ts';
import type { LinkEnd } from '../../src/interfaces/mesh.ts';
import type { Now, Step } from '../../src/step.ts';
import type { ClockQueue } from './clock-queue.ts';
import { Disk, epochOf } from './disk.ts';
import { type Endpoint, MESH_PORT, type Network } from './network.ts';
import type { Random } from './random.ts';
import { SimAddons } from './sim-addons.ts';
import type { SimProvider } from './sim-addons.ts';
import { SimAddresses } from './sim-addresses.ts';
import { storedLedger } from './sim-snapshots.ts';
import { SimRuntime } from './sim-runtime.ts';
import type { Fences } from '../../src/dynos/leases/voter.ts';
import type { StopOrder } from '../../src/network/routing/stop-request.ts';
import type { Naps } from '../../src/lib/reports/nap.ts';
import { needsNoDisk, tellsGuard } from '../../agent/peer/peer-loop.ts';
import { WakeTimer } from '../../agent/peer/wake-timer.ts';
import type { DiskTrouble } from '../../src/lib/limits/disk-health.ts';
import type { WantedSlot } from '../../src/dynos/placement/types.ts';

/** The peer's membership status. The final checks cover only members. */
export type Standing = 'stranger' | 'member' | 'removed';

export type HostState = 'running' | 'agent-down' | 'host-down' | 'power-off';

export type SimPeerOptions = {
  readonly index: number;
  readonly seed: number;
  readonly cluster: ClusterId;
  readonly clock: ClockQueue;
  readonly network: Network;
  readonly random: Random;
  readonly provider: SimProvider;
  readonly find: (peer: PeerId) => SimPeer | undefined;
  readonly hosts: () => readonly SimPeer[];
  readonly onAnswer: (peer: SimPeer, id: string, result: CommandResult) => void;
  /** Hooks that run around each agent start and before each message is sent. */
  readonly onStart: (peer: SimPeer) => void;
  readonly onStarted: (peer: SimPeer) => void;
  readonly onSend: (peer: SimPeer, message: PeerMessage | GossipMessage) => void;
  /** Runs after each step, to check the invariants that must always hold. */
  readonly onStep: (peer: SimPeer, before: PeerState, effects: readonly PeerEffect[]) => void;
};

const LOOPBACK = '127.0.0.1';

export function meshAt(host: string): string {
  return multiaddrOfPlace({ host, port: MESH_PORT });
}

/** The addresses of an agent that listens on all interfaces. Without a network, it has only loopback. */
function reachAt(address: string | null): Reach {
  const at = (port: number): string => formatPlace({ host: address ?? LOOPBACK, port });
  const mesh = address === null ? [LOOPBACK] : [address, LOOPBACK];
  return {
    addrs: { mesh: mesh.map(meshAt), api: at(5_001), http: at(8_001), proxy: at(7_001) },
    hosts: address === null ? [] : [address],
  };
}

/** A simulated host: the real state machine, with a disk, dynos and a clock that are subject to faults. */
export class SimPeer implements Endpoint {
  readonly signer: Signer;
  readonly peer: PeerId;
  readonly disk = new Disk();
  readonly runtime: SimRuntime;
  readonly floating: SimAddresses;
  /** The runtime that the next start announces. */
  runtimeKind: 'process' | 'docker' = 'process';
  hostState: HostState = 'power-off';
  standing: Standing = 'stranger';
  /** The disk was rolled back or damaged, so the peer may have lost data that it announced. Cleared at startup. */
  isRestored = false;
  /** The state at the last `routes` effect, which is what the router uses. */
  routesOf: PeerState | null = null;
  /** The duties from the last `duties` effect. */
  duties: readonly Duty[] = [];
  arch = 'x64';
  /** The format that the next start announces, if it is not the current one. */
  format: number | undefined;
  memoryMiB = 16_384;
  wallSkewMs = 0;
  /** The host's address has changed, so perhaps only one other host knows it. */
  hasMoved = false;
  #address: string | null;
  /** The addresses to dial for each member, from the last `members` effect. */
  #dials: ReadonlyMap<PeerId, readonly string[]> = new Map();
  diskDelayMs = 1;
  #trouble: { readonly kind: DiskTrouble; readonly run: number } | null = null;
  /** The virtual time at which the event loop's stall ends. */
  stalledUntil = 0;
  #routerInStall: RouterState = 'silent';
  /** The peer has announced that it is leaving. A real agent exits at that point. */
  hasLeft = false;
  steps = 0;
  /** How often the state machine's timer has fired. */
  wakes = 0;
  /** The messages that the peer and its scheduler have sent. */
  sends = 0;
  /** The release commands that this host has started. */
  readonly releaseRuns: { readonly release: ReleaseId; readonly slug: BlobId | undefined }[] = [];
  readonly #options: SimPeerOptions;
  #state: PeerState | null = null;
  /** Identifies the agent's run, so that callbacks scheduled by earlier runs are skipped. */
  #run = 0;
  /** Events that arrived during a stall. */
  #held: PeerEvent[] = [];
  #startedAt = 0;
  #stopOrders: readonly StopOrder[] = [];
  #timer: WakeTimer | null = null;
  /** The timer's callback, if it became due during a stall. */
  #heldTimer: (() => void) | null = null;
  #ordered: PeerEffect[] = [];
  #isDraining = false;
  #isPromoting = false;
  #addons: SimAddons | null = null;
  /** Callbacks waiting for the results of the agent's own commands. */
  readonly #hearing = new Map<string, (result: CommandResult) => void>();
  /** Callbacks waiting for earlier writes to become durable. */
  #waiting: (() => void)[] = [];
  /** Running release commands and their volumes, by attempt. */
  readonly #releasing = new Map<string, { readonly run: number; readonly volumes: readonly SlotVolume[] }>();
  #writing: (PeerEffect & { tag: 'persist' }) | null = null;

  constructor(options: SimPeerOptions) {
    this.#options = options;
    this.signer = createSigner(createHash('sha256').update(`sim peer ${options.index}`).digest());
    this.peer = this.signer.peer;
    this.#address = `10.0.${Math.floor(options.index / 250)}.${(options.index % 250) + 1}`;
    this.floating = new SimAddresses(this, options);
    this.runtime = new SimRuntime(options.clock, options.random, this.disk, (from, slug) => {
      const holder = options.find(from);
      const isReachable = !options.network.isCut(from, this.peer) && !options.network.isCut(this.peer, from);
      return (
        holder !== undefined && isReachable && holder.isRunning() && holder.disk.blobs.has(slug as never)
      );
    });
  }

  get state(): PeerState {
    if (this.#state === null) throw new Error(`Peer ${this.#options.index} is not running`);
    return this.#state;
  }

  get name(): string {
    return `p${this.#options.index}`;
  }

  isRunning(): boolean {
    return this.hostState === 'running';
  }

  /** @param prepare changes the state that was read from the disk, before the first step */
  start(prepare = (state: PeerState): PeerState => state): void {
    if (this.isRunning()) return;
    const { clock, network, cluster, seed, index } = this.#options;
    this.hostState = 'running';
    this.hasLeft = false;
    this.#options.onStart(this);
    this.#run += 1;
    this.#startedAt = clock.now;
    this.#timer = this.#newTimer();
    this.#ordered = [];
    this.#isDraining = false;
    this.#writing = null;
    this.#waiting = [];
    this.routesOf = null;
    this.duties = [];
    this.#held = [];
    this.#isPromoting = false;
    this.#addons?.end();
    this.#addons = this.#newAddons();
    network.processStarted(this.peer);
    const run = this.#run;
    const incarnation = Number(this.disk.records.get('incarnation') ?? 0) + 1;
    const epoch = (this.disk.records.get('epoch') ?? epochOf(this.peer, seed)) as Epoch;
    this.disk.write([], { incarnation, epoch });
    const tellAvailable = (on: boolean, reason: string): void => {
      if (this.#run === run && this.isRunning()) this.dispatch({ tag: 'runtime', on, reason });
    };
    const adopted = this.runtime.attach((dyno, event) => {
      if (this.#run !== run || !this.isRunning()) return;
      if (event.tag === 'slug' && event.ok)
        this.dispatch({ tag: 'blobs', held: [...this.disk.blobs].sort() });
      this.dispatch({ tag: 'dyno', dyno, event });
    }, tellAvailable);
    const identity: PeerIdentity = {
      signer: this.signer,
      cluster,
      incarnation,
      run: `${this.name} ${run}`,
      name: this.name,
      version: '1',
      ...(this.format !== undefined && { format: this.format }),
      arch: this.arch,
      runtime: this.runtimeKind,
      takesDefaultStack: this.runtimeKind === 'docker',
      isolation: 'none',
      labels: {},
      ...reachAt(this.address),
      capacity: { memoryMiB: this.memoryMiB, cpus: 4 },
    };
    const boot: PeerBoot = {
      seed: seed * 1_000 + index * 10 + this.#run,
      epoch,
      ...storedLedger(this.disk.all(), incarnation, this.now().wall),
      addresses: readAddressRecords(
        this.disk.records.get('addresses'),
        this.disk.records.get('addressDates'),
      ),
      formats: (this.disk.records.get('formats') ?? {}) as PeerState['formats'],
      near: (this.disk.records.get('near') ?? undefined) as PeerBoot['near'],
      adopted,
      fences: (this.disk.records.get('fences') ?? {}) as Fences,
      naps: (this.disk.records.get('naps') ?? {}) as Naps,
      blobs: [...this.disk.blobs].sort(),
      held: this.floating.held,
      stopOrders: this.stopOrders,
      draining: this.disk.records.get('draining') === true,
    };
    const restored = prepare(restorePeer(identity, boot, this.now()));
    this.#after(startPeer(restored, identity, boot, this.now()));
    this.#options.onStarted(this);
  }

  /** The orders that bind this host. They outlive its agent. */
  get stopOrders(): readonly StopOrder[] {
    return this.#stopOrders;
  }

  holdOrders(orders: readonly StopOrder[]): void {
    this.#stopOrders = orders;
    this.dispatch({ tag: 'stopOrders', orders });
  }

  /** Sets parts of the state as if the events that lead to them had happened. */
  assume(parts: Partial<PeerState>): void {
    this.#state = { ...this.state, ...parts };
    this.dispatch({ tag: 'wake' });
  }

  /** Identifies the agent's current run. */
  get run(): number {
    return this.#run;
  }

  /**
   * Kills the agent immediately, losing unsynced data. A batch that was being written is stored completely or not at
   * all, and is not acknowledged in either case.
   */
  crash(to: Exclude<HostState, 'running'>): void {
    if (to !== 'agent-down') this.runtime.killAll();
    if (to !== 'agent-down') this.floating.vanish();
    if (!this.isRunning()) {
      this.hostState = to;
      return;
    }
    this.hostState = to;
    this.#run += 1;
    this.#state = null;
    this.#timer?.stop();
    if (this.#writing !== null && this.#options.random.chance(0.4)) {
      this.disk.write(this.#writing.ops, this.#writing.records);
    }
    this.#writing = null;
    this.#options.network.processGone(this.peer, to === 'power-off');
  }

  now(): Now {
    const { clock } = this.#options;
    return {
      mono: clock.now - this.#startedAt,
      uptime: this.runtime.guards.uptime,
      // A stall counts as busy time in the next reading of the load.
      isOverloaded: this.stalledUntil > this.#startedAt && clock.now < this.stalledUntil + 1_000,
      wall: Math.floor(1_700_000_000_000 + clock.now + this.wallSkewMs),
    };
  }

  /** Mirrors the mesh's connection gate, which admits only members. */
  admits(peer: PeerId): boolean {
    const state = this.#state;
    return state !== null && !isRemoved(state) && state.fold.view.members.get(peer)?.state === 'member';
  }

  show(peer: PeerId): readonly Uint8Array[] {
    return standingOps(this.state, peer).flatMap(({ id }) => this.disk.get(id)?.bytes ?? []);
  }

  shown(from: PeerId, ops: readonly Uint8Array[]): void {
    if (ops.length > 0) this.dispatch({ tag: 'standing', from, ops });
  }

  missed(peer: PeerId): void {
    if (this.#state?.placeFrom !== null) this.dispatch({ tag: 'missed', peer });
  }

  get address(): string | null {
    return this.#address;
  }

  /** Changes or removes the address. The agent notices at its next check, or at the latest when a link comes up. */
  moveTo(address: string | null): void {
    if (address === this.#address) return;
    this.#address = address;
    this.hasMoved = true;
    this.#options.network.addressGone(this.peer);
    const run = this.#run;
    this.#options.clock.after(this.#options.random.between(0, 1_000), () => {
      if (this.#run === run) this.#lookAtAddress();
    });
  }

  #lookAtAddress(): void {
    const reach = reachAt(this.#address);
    if (this.#state !== null && this.#state.identity.addrs.api !== reach.addrs.api)
      this.dispatch({ tag: 'addresses', reach });
  }

  dialsAt(peer: PeerId, address: string): boolean {
    return this.#dials.get(peer)?.includes(meshAt(address)) === true;
  }

  onConnected(peer: PeerId, end: LinkEnd | null): void {
    this.#lookAtAddress();
    this.dispatch({ tag: 'connected', peer, ...(end === null ? {} : { end }) });
  }

  onDisconnected(peer: PeerId): void {
    this.dispatch({ tag: 'disconnected', peer });
  }

  onRelayed(links: Readonly<Record<PeerId, PeerId>>): void {
    this.dispatch({ tag: 'relayed', links });
  }

  deliver(from: PeerId, message: unknown): void {
    this.dispatch({ tag: 'message', from, message: message as PeerMessage });
  }

  gossiped(from: PeerId, message: unknown): void {
    this.dispatch({ tag: 'gossip', from, message: message as GossipMessage });
  }

  dispatch(event: PeerEvent): void {
    if (this.#state === null) return;
    if (this.isStalled) {
      this.#held.push(event);
      if (this.#held.length === 1) this.#thawLater();
      return;
    }
    this.#step(event);
  }

  /** An event would wait now. */
  get isStalled(): boolean {
    return this.#options.clock.now < this.stalledUntil || this.#held.length > 0;
  }

  /** Delivers the held events in order once the stall ends. */
  #thawLater(): void {
    const { clock } = this.#options;
    const run = this.#run;
    clock.after(Math.max(0, this.stalledUntil - clock.now), () => {
      if (this.#run !== run) return;
      if (clock.now < this.stalledUntil) return this.#thawLater();
      this.#takeHeld();
    });
  }

  #takeHeld(): void {
    const run = this.#run;
    const [events, timer] = [this.#held.splice(0), this.#heldTimer];
    this.#heldTimer = null;
    // Node runs its timers before it reads its sockets.
    timer?.();
    for (const event of events) if (this.#run === run) this.#step(event);
  }

  #step(event: PeerEvent): void {
    if (this.#state === null) return;
    if (event.tag === 'leave') this.hasLeft = true;
    this.steps += 1;
    // A real agent folds its store again in the background.
    if (this.#state.fold.needsRefold && !this.#isDraining)
      this.#state = {
        ...this.#state,
        fold: applyOps(emptyFold(), this.disk.all()),
        placeFrom: this.#state.placeFrom ?? 0,
      };
    const before = this.#state;
    const next = stepPeer(before, event, this.now());
    this.#after(next, before);
  }

  /** Calls back once all pending writes are durable, unless the agent exits first. */
  onceDurable(run: () => void): void {
    if (this.#isDraining) this.#waiting.push(run);
    else run();
  }

  /** What another host finds when it asks this one's router. */
  get routerState(): RouterState {
    if (this.isRunning()) return this.isStalled ? this.#routerInStall : 'serving';
    return this.hostState === 'agent-down' ? 'serving' : 'silent';
  }

  /**
   * Stalls the agent's event loop. Afterwards, the agent notices how late its timers are.
   * @param router `serving` if only the agent stalls, and `on` if it waits for a hung disk
   */
  stall(ms: number, router: RouterState = 'silent'): void {
    this.#routerInStall = router;
    this.stalledUntil = this.#options.clock.now + ms;
  }

  /** Like a stall that the agent cannot notice: its monotonic clock stands still, and only the uptime goes on. */
  suspend(ms: number): void {
    const { clock } = this.#options;
    const run = this.#run;
    this.stall(ms);
    const { steps } = this;
    clock.after(ms - 1, () => {
      if (this.#run === run && this.steps === steps) this.#startedAt += ms - 1;
    });
  }

  /** Why the disk stores nothing. A restart repairs it. */
  get trouble(): DiskTrouble | null {
    return this.#trouble?.run === this.#run ? this.#trouble.kind : null;
  }

  /** By default the disk is over half full, so no host has room for all that another one holds. */
  setDisk(kind: DiskTrouble | null, freeMiB = 4_000): void {
    if (!this.isRunning()) return;
    this.#trouble = kind && { kind, run: this.#run };
    const disk = { freeMiB, totalMiB: 9_000, ...(kind && { trouble: kind, isStalled: kind === 'hung' }) };
    this.dispatch({ tag: 'storage', error: kind && { code: 'disk_full', message: kind } });
    this.dispatch({ tag: 'resources', disk, memoryUsedMiB: 0 });
  }

  #rescue(): void {
    const rescued = this.#ordered.filter(needsNoDisk);
    this.#ordered = this.#ordered.filter((effect) => !needsNoDisk(effect));
    for (const effect of rescued) this.#perform(effect);
  }

  /** Ends a stall early. */
  thaw(): void {
    const { clock } = this.#options;
    if (clock.now >= this.stalledUntil) return;
    this.stalledUntil = 0;
    this.#takeHeld();
  }

  #after(next: Step<PeerState, PeerEffect>, before: PeerState = next.state): void {
    this.#state = next.state;
    this.#carryOut(next.effects);
    if (this.trouble !== null) this.#rescue();
    this.floating.follow();
    this.#options.onStep(this, before, next.effects);
    if (this.#state !== null) this.#timer?.follow(this.#state, this.now().mono);
  }

  /** The agent's own timer. The agent only logs a deadline that stays overdue, but a simulation fails. */
  #newTimer(): WakeTimer {
    return new WakeTimer({
      mono: () => this.now().mono,
      after: (ms, run) => this.#setTimeout(ms, run),
      dispatch: (event) => this.#step(event),
      onOverdue: (timers) => {
        throw new Error(`Timers of ${this.name} stay overdue: ${timers.join(', ')}`);
      },
    });
  }

  #setTimeout(ms: number, run: () => void): () => void {
    const { clock } = this.#options;
    const dueAt = this.now().mono + ms;
    const fire = (): void => {
      // Time is left if the host was suspended meanwhile.
      const leftMs = Math.round(dueAt - this.now().mono);
      if (clock.now < this.stalledUntil) {
        this.#heldTimer = fire;
        this.#thawLater();
      } else if (leftMs > 0) cancel = clock.timer(leftMs, fire);
      else {
        this.wakes += 1;
        run();
      }
    };
    let cancel = clock.timer(ms, fire);
    return () => {
      cancel();
      this.#heldTimer = null;
    };
  }

  /** Performs effects in the same order as `agent/peer/peer-loop.ts`. */
  #carryOut(effects: readonly PeerEffect[]): void {
    const persists = effects.some((effect) => effect.tag === 'persist');
    for (const effect of effects) {
      const overtakes =
        effect.tag !== 'gossip' &&
        effect.tag !== 'answer' &&
        effect.tag !== 'release' &&
        effect.tag !== 'duties' &&
        (effect.tag !== 'send' ||
          ['swim', 'digest', 'release-answer', 'pledge-ask', 'pledge'].includes(effect.message.t));
      const waits = !tellsGuard(effect) && (persists || !overtakes);
      if (effect.tag === 'persist' || effect.tag === 'sendOps' || (waits && this.#isDraining)) {
        this.#ordered.push(effect);
        if (!this.#isDraining) this.#drain();
      } else {
        this.#perform(effect);
      }
    }
  }

  #drain(): void {
    this.#isDraining = true;
    const effect = this.#ordered.shift();
    if (effect === undefined) {
      this.#isDraining = false;
      for (const run of this.#waiting.splice(0)) run();
      return;
    }
    if (effect.tag !== 'persist') {
      this.#perform(effect);
      this.#drain();
      return;
    }
    const run = this.#run;
    const { clock, random } = this.#options;
    this.#writing = effect;
    const write = (): void => {
      if (this.#run !== run) return;
      if (this.trouble !== null) return clock.after(500, write);
      this.#writing = null;
      this.disk.write(effect.ops, effect.records);
      this.#drain();
    };
    clock.after(random.between(0.1, this.diskDelayMs), write);
  }

  warm(slot: WantedSlot, done?: (ok: boolean) => void): void {
    this.runtime.fetch(slot, this.#holders(slot), (ok) => {
      this.dispatch({ tag: 'blobs', held: [...this.disk.blobs].sort() });
      done?.(ok);
    });
  }

  #holders({ slug, root }: WantedSlot): readonly PeerId[] {
    return [slug, root ?? []].flat().flatMap((blob) => holdersIn(this.state, blob));
  }

  /** The volumes mounted by each running release command. */
  releaseVolumes(): readonly (readonly SlotVolume[])[] {
    const running = [...this.#releasing.values()].filter(({ run }) => run === this.#run);
    return this.isRunning() ? running.map(({ volumes }) => volumes) : [];
  }

  /**
   * Simulates a release command. The attempt id sets its duration and outcome, so other random draws are unaffected.
   */
  #runRelease({ app, release, attempt }: PeerEffect & { tag: 'release' }): void {
    const run = this.#run;
    const { clock } = this.#options;
    const fate = createHash('sha256').update(attempt).digest();
    const { view } = this.state.fold;
    const of = view.apps.get(app);
    const startedWith = of?.releases.get(release)?.slug?.id;
    this.releaseRuns.push({ release, slug: startedWith });
    const dyno = { type: RELEASE_TYPE, slug: of?.releases.get(release)?.slug ?? null };
    const volumes =
      of === undefined ? [] : oneOffVolumes(view, peerStatusesIn(this.state), { ...dyno, app: of });
    // The real agent refuses to start the command if a volume is on another peer or is stopped.
    const isAstray = volumes.some(({ peer, stopped }) => peer !== this.peer || stopped !== null);
    const status = isAstray || fate.readUInt8(0) < 64 ? 'failed' : 'succeeded';
    if (!isAstray) this.#releasing.set(attempt, { run, volumes });
    const settle = (): void => {
      if (this.#run !== run) return;
      this.#releasing.delete(attempt);
      const found = this.state.fold.view.apps.get(app)?.releases.get(release);
      const slug = found?.slug?.id;
      if (found?.status !== 'pending' || slug === undefined || found.slug?.id !== startedWith) return;
      const command = {
        type: 'release.settle',
        app,
        release,
        slug,
        status,
        output: null,
        reason: null,
      } as const;
      const id = `settle ${attempt} ${clock.now}`;
      this.dispatch({ tag: 'command', id, command, context: { user: 'kith', request: null } });
      clock.after(10_000, settle);
    };
    clock.after(20 + fate.readUInt16BE(1) / 16, settle);
  }

  #newAddons(): SimAddons {
    const run = this.#run;
    const { clock, random, provider } = this.#options;
    let asked = 0;
    return new SimAddons({
      clock,
      random,
      provider,
      view: () => this.state.fold.view,
      duties: () => (this.#run === run && this.isRunning() ? this.duties : []),
      command: (command, then) => {
        if (this.#run !== run || !this.isRunning()) return;
        asked += 1;
        const id = `addon ${this.name} ${run} ${asked}`;
        if (then !== undefined) this.#hearing.set(id, then);
        this.dispatch({ tag: 'command', id, command, context: { user: 'kith', request: null } });
      },
    });
  }

  /** Runs the promotions assigned to this peer. As in the real agent, each attempt is idempotent. */
  #promote(): void {
    const run = this.#run;
    const { clock } = this.#options;
    const { view } = this.state.fold;
    const mine = this.duties.flatMap((duty) =>
      duty.kind === 'promotion' ? (view.promotions.get(promotionOf(duty)) ?? []) : [],
    );
    for (const { promotion, targets } of mine) {
      for (const app of targets) {
        const id = `promote ${promotion} ${app} ${this.name} ${clock.now}`;
        const command = { type: 'release.promote', app, promotion } as const;
        clock.after(5, () => {
          if (this.#run === run)
            this.dispatch({ tag: 'command', id, command, context: { user: 'kith', request: null } });
        });
      }
    }
    if (mine.length === 0 || this.#isPromoting) return;
    this.#isPromoting = true;
    clock.after(1_000, () => {
      if (this.#run !== run) return;
      this.#isPromoting = false;
      this.#promote();
    });
  }

  #perform(effect: PeerEffect): void {
    const { network, find, clock, onAnswer, onSend } = this.#options;
    if (effect.tag === 'send' || effect.tag === 'sendOps' || effect.tag === 'gossip') this.sends += 1;
    switch (effect.tag) {
      case 'send':
        onSend(this, effect.message);
        network.send(this.peer, effect.to, effect.message);
        break;
      case 'sendOps': {
        const ops = effect.ranges.flatMap((range) => this.disk.range(range));
        if (ops.length > 0) onSend(this, { t: 'ops', ops });
        if (ops.length > 0) network.send(this.peer, effect.to, { t: 'ops', ops });
        break;
      }
      case 'gossip':
        onSend(this, effect.message);
        network.gossip(this.peer, effect.message);
        break;
      case 'answer':
        onAnswer(this, effect.id, effect.result);
        this.#hearing.get(effect.id)?.(effect.result);
        this.#hearing.delete(effect.id);
        break;
      case 'probePorts': {
        const { peer } = effect.target;
        const target = find(peer);
        const isCut = network.isCut(this.peer, peer) || network.isCut(peer, this.peer);
        const isDark = isCut || target === undefined || target.hostState === 'power-off';
        const agent = isDark ? 'timeout' : target.isRunning() ? 'open' : 'refused';
        const router = isDark ? 'timeout' : target.hostState === 'host-down' ? 'refused' : 'open';
        const run = this.#run;
        clock.after(isDark ? 400 : 2, () => {
          if (this.#run === run) this.dispatch({ tag: 'ports', peer, agent, router });
        });
        break;
      }
      case 'askRouter': {
        const { peer } = effect;
        const isCut = network.isCut(this.peer, peer) || network.isCut(peer, this.peer);
        const found = (isCut ? undefined : find(peer)?.routerState) ?? 'silent';
        const run = this.#run;
        clock.after(found === 'silent' ? 4_000 : 10, () => {
          if (this.#run === run) this.dispatch({ tag: 'router', peer, found });
        });
        break;
      }
      case 'challenge':
        network.challenge(this.peer, effect.peer);
        break;
      case 'dyno':
        this.runtime.perform(
          effect.life,
          effect.effect,
          this.#holders((effect.effect.tag === 'prepareNext' ? effect.effect : effect.life).slot),
        );
        break;
      case 'removeDyno':
        this.runtime.remove(effect.dyno);
        break;
      case 'warm':
        this.warm(effect.slot);
        break;
      case 'release':
        this.#runRelease(effect);
        break;
      case 'members':
        this.#dials = new Map(effect.members.map(({ peer, addrs }) => [peer, addrs]));
        network.keepOnly(this.peer, new Set(this.#dials.keys()));
        break;
      case 'duties':
        this.duties = effect.duties;
        this.#addons?.work();
        this.#promote();
        break;
      case 'saveNaps': {
        const run = this.#run;
        clock.after(this.diskDelayMs, () => {
          if (this.#run === run) this.disk.write([], { naps: effect.naps });
        });
        break;
      }
      case 'holdAddresses':
      case 'address':
        this.floating.perform(effect);
        break;
      case 'routes':
        this.routesOf = this.#state;
        break;
      default:
        break;
    }
  }
}
