import { dequal } from 'dequal';
import type { OpId, PeerId, VolumeId } from '../../src/ids.ts';
import { isAway } from '../../src/ledger/volumes/home-of.ts';
import { mirrorOf, writerOf } from '../../src/ledger/volumes/holders.ts';
import type { OwnedVolume } from '../../src/ledger/volumes/tied-volumes.ts';
import { heldFact, takeOver } from '../../src/data/live-copies/held-mirrors.ts';
import { needsSize } from '../../src/data/live-copies/mirror-hosts.ts';
import { peerStatusesIn } from '../../src/peer/peer-statuses.ts';
import { mirroredIn, planFeeds, type FeedPlan } from '../../src/data/live-copies/plan-feeds.ts';
import { ownedVolumes } from '../../src/api/data/volume.ts';
import { drainMoves } from '../../src/peer/mirror-moves.ts';
import { mirrorWorldOf } from '../../src/peer/mirror-world.ts';
import { restoreMirror, waitFact } from '../../src/data/roles/live-copies/mirror-state.ts';
import type {
  MirrorEffect,
  MirrorState,
  MirrorWorld,
} from '../../src/data/roles/live-copies/mirror-state.ts';
import { isMadeFrom } from '../../src/peer/work.ts';
import { signsOf } from '../../src/data/roles/live-copies/rest.ts';
import { REST_MS } from '../../src/data/roles/timing.ts';
import { stepMirror } from '../../src/data/roles/live-copies/step-mirror.ts';
import { planVolumes } from '../../src/data/volumes/plan-volumes.ts';
import { SimMirrorFiles } from './sim-mirror-files.ts';
import type { SimPeer } from './sim-peer.ts';
import { SimVoters } from './sim-voters.ts';
import type { Sim } from './sim.ts';
import type { Stance } from '../../src/data/live-copies/stance.ts';
import { stanceOf, stanceWhileStoring } from '../../src/data/roles/live-copies/fencing.ts';

const LOOK_MS = 250;
const LOOKS_PER_ROUND = 12;
const LOOKS_PER_WALK = 3 * LOOKS_PER_ROUND;
const MOVE_MS = 60_000;
const MEASURE_MS = 5_000;

class MirrorVoters extends SimVoters<MirrorState, never, MirrorWorld, MirrorEffect> {
  protected readonly restore = restoreMirror;
  protected readonly step = stepMirror;
  readonly #files: SimMirrorFiles;
  readonly #volume: VolumeId;
  readonly #reported = new Map<SimPeer, unknown>();
  readonly #seen = new Map<SimPeer, readonly unknown[]>();

  constructor(sim: Sim, files: SimMirrorFiles, volume: VolumeId) {
    super(sim, volume.slice(-1));
    this.#files = files;
    this.#volume = volume;
  }

  at(peer: SimPeer): OwnedVolume | undefined {
    return peer.isRunning()
      ? mirroredIn(peer.state.fold.view.apps).find(({ volume }) => volume.id === this.#volume)
      : undefined;
  }

  /** Steps, unless the voter rests. */
  look(peer: SimPeer): void {
    const [state, now] = [this.stateAt(peer), peer.now().mono];
    if (state === undefined) return;
    const signs = signsOf(state, this.world(peer, { now, canPersist: true, newCopy: () => '' }));
    const { fold, stopping, verdictChanges, facts, own } = peer.state;
    const seen = [fold.view, stopping, verdictChanges, facts, own, state.votes, ...(signs ?? [{}])];
    if (isMadeFrom(this.#seen.get(peer) ?? [], seen) && now < state.steppedAt + REST_MS) return;
    this.#seen.set(peer, seen);
    this.dispatch(peer, { tag: 'tick' });
  }

  promote(peer: SimPeer, cause: 'failover' | 'forced'): void {
    const here = { self: peer.peer, held: this.#files.usable(peer), now: peer.now().wall };
    const owned = ownedVolumes(peer.state.fold.view).find(({ volume }) => volume.id === this.#volume);
    const command = takeOver(peer.state.fold.view, owned as OwnedVolume, here, cause);
    if (
      cause === 'failover' &&
      [...this.#files.mirrors].some(({ host, isBelow }) => host === peer && isBelow)
    )
      throw new Error(`${peer.name} takes over below the confirmed position`);
    this.#files.promoted.add(`${command.parts[0]?.copy}`);
    this.ask(peer, command);
  }

  /** Marks the mirror if it is below the position that its witness has stored. */
  noteLostRounds(witness: SimPeer): void {
    const { roles, confirmed = 0 } = this.stateAt(witness)?.votes ?? {};
    for (const mirror of this.#files.mirrors) {
      if (
        roles?.witness === witness.peer &&
        mirror.copy === roles.follower?.copy &&
        mirror.content < confirmed
      )
        mirror.isBelow = true;
    }
  }

  protected baseAt(peer: SimPeer): string | undefined {
    return this.at(peer)?.volume.mirror?.base;
  }

  protected world(peer: SimPeer, shell: Pick<MirrorWorld, 'now' | 'canPersist' | 'newCopy'>): MirrorWorld {
    return mirrorWorldOf(peer.state, this.at(peer) as OwnedVolume, {
      ...shell,
      uptime: peer.runtime.guards.uptime,
      guardEnd: (dyno) => peer.runtime.guards.endOf(dyno),
      fedAgeMs: (copy) => this.#files.fedAgeMs(peer, copy),
      fedPosition: (copy) => this.#files.fedPosition(peer, copy),
      heldPosition: () => this.#files.heldPosition(peer, this.#volume),
      isBehind: (source) => this.#files.isBehind(peer, source),
      held: () => this.#files.held(peer),
    });
  }

  protected override beforeStore(peer: SimPeer, before: MirrorState, next: MirrorState): void {
    this.#report(peer, stanceWhileStoring(before, next));
  }

  protected override afterStore(peer: SimPeer, state: MirrorState): void {
    this.#report(peer, stanceOf(state));
  }

  #report(peer: SimPeer, stance: Stance): void {
    const base = `${this.baseAt(peer)}`;
    if (dequal(this.#reported.get(peer), [peer.run, base, stance])) return;
    this.#reported.set(peer, [peer.run, base, stance]);
    peer.dispatch({ tag: 'stance', volume: this.#volume, base, stance });
  }

  protected perform(peer: SimPeer, effect: MirrorEffect): void {
    const about = {
      app: (this.at(peer) as OwnedVolume).app.id,
      volume: this.#volume,
      base: `${this.baseAt(peer)}`,
    };
    if (effect.tag === 'send') this.send(peer, effect);
    else if (effect.tag === 'take') this.promote(peer, 'failover');
    else if (effect.tag === 'apply') this.#files.applyJournals(peer, [this.#volume]);
    else if (effect.tag === 'keep') this.#files.keepNewer(peer, this.#volume);
    else this.ask(peer, { type: 'volume.mirror-roles', ...about, roles: effect.roles });
  }
}

/** Stands in for `agent/data/live-copies/` and `agent/data/volumes/`, for some tied volumes. */
export class SimMirrors {
  readonly files: SimMirrorFiles;
  readonly voters: readonly [MirrorVoters, ...MirrorVoters[]];
  /** The size of all volumes together. */
  bytes = 1024 ** 2;
  readonly #seeded = new Set<string>();
  readonly #measuredAt = new Map<string, number>();
  readonly #sim: Sim;
  readonly #volumes: ReadonlySet<VolumeId>;
  readonly #moves = new Map<SimPeer, { readonly run: number; readonly to: PeerId; readonly until: number }>();

  constructor(sim: Sim, [first, ...rest]: readonly [VolumeId, ...VolumeId[]]) {
    const votersOf = (volume: VolumeId): MirrorVoters => new MirrorVoters(sim, this.files, volume);
    this.#sim = sim;
    this.#volumes = new Set([first, ...rest]);
    this.files = new SimMirrorFiles(sim);
    this.voters = [votersOf(first), ...rest.map(votersOf)];
    const look = (count: number): void => {
      this.files.write(LOOK_MS, this.#volumes);
      for (const peer of sim.peers)
        if (peer.isRunning() && sim.clock.now >= peer.stalledUntil) this.#look(peer, count);
      sim.clock.after(LOOK_MS, () => look(count + 1));
    };
    look(0);
  }

  /** Does nothing unless `peer` has all volumes. */
  move(peer: SimPeer, to: PeerId): void {
    const owned = this.#own(peer);
    if (
      to === peer.peer ||
      this.#moves.has(peer) ||
      owned.length === 0 ||
      owned.some(({ volume }) => volume.hold !== null)
    )
      return;
    this.#moves.set(peer, { run: peer.run, to, until: this.#sim.clock.now + MOVE_MS });
    for (const { app, volume } of owned)
      this.voters[0].ask(peer, {
        type: 'volume.hold',
        app: app.id,
        volume: volume.id,
        by: peer.peer,
        why: 'move',
      });
  }

  #look(peer: SimPeer, count: number): void {
    const { files } = this;
    if (count % LOOKS_PER_ROUND === 0) {
      const plans = planFeeds(peer.state.fold.view, peer.peer);
      for (const plan of plans)
        if (!this.#isSeeding(peer, plan) && files.round(peer, plan) && count % LOOKS_PER_WALK === 0)
          files.verify(peer, plan);
      if (peer.trouble === null) files.dropSpare(peer);
      for (const { to } of drainMoves(peer.state)) this.move(peer, to);
      const facts = Object.fromEntries(
        files.usable(peer).map((held) => {
          const state = this.voters.find((each) => each.at(peer)?.volume.id === held.volume)?.stateAt(peer);
          return [
            held.volume,
            { ...heldFact(peer.state.fold.view, held, peer.now().wall), ...(state && waitFact(state)) },
          ];
        }),
      );
      for (const { volume, copy } of plans.flatMap(({ parts }) => parts)) {
        const verification = files.verification(peer, copy);
        facts[volume] = {
          copy,
          ...(verification && { verification }),
          ...(this.#hasMeasured(peer, volume, copy) && { neededBytes: this.bytes }),
          ...(files.isAhead(peer, copy) && { isAhead: true }),
        };
      }
      if (!dequal(facts, peer.state.mirrors ?? {})) peer.dispatch({ tag: 'mirrors', facts });
    }
    for (const voters of this.voters) if (this.#sim.random.chance(0.6)) voters.look(peer);
    this.#finishMove(peer);
    this.#keep(peer);
  }

  /** A home first copies its kept folder, so it reports no mirror when the feed begins. */
  #isSeeding(peer: SimPeer, { to, parts: [part] }: FeedPlan): boolean {
    const { view } = peer.state.fold;
    const volume = mirroredIn(view.apps).find((each) => each.volume.id === part?.volume)?.volume;
    if (part === undefined || volume?.home?.peer !== to || !isAway(view, volume)) return false;
    const isFirst = !this.#seeded.has(part.copy);
    this.#seeded.add(part.copy);
    return isFirst;
  }

  /** Each feed measures for itself, which takes a while. */
  #hasMeasured(peer: SimPeer, id: VolumeId, copy: string): boolean {
    const { view } = peer.state.fold;
    const owned = mirroredIn(view.apps).find(({ volume }) => volume.id === id);
    if (owned === undefined || !needsSize(view, peerStatusesIn(peer.state), owned)) return false;
    const [key, { now }] = [`${peer.name} ${peer.run} ${copy}`, this.#sim.clock];
    const at = this.#measuredAt.get(key) ?? now + MEASURE_MS;
    this.#measuredAt.set(key, at);
    return now >= at;
  }

  #own(peer: SimPeer): readonly OwnedVolume[] {
    const owned = this.voters
      .flatMap((voters) => voters.at(peer) ?? [])
      .filter(({ volume }) => writerOf(volume) === peer.peer);
    return owned.length === this.voters.length ? owned : [];
  }

  #finishMove(peer: SimPeer): void {
    const [move, owned] = [this.#moves.get(peer), this.#own(peer)];
    if (move?.run !== peer.run || this.#sim.clock.now > move.until || owned.length === 0)
      return void this.#moves.delete(peer);
    const isSafe = owned.every(
      ({ volume: { heldBy } }, at) => heldBy !== null && this.voters[at]?.stateAt(peer)?.safeUnder === heldBy,
    );
    if (!isSafe || peer.state.dynos.size + peer.runtime.processes.size > 0) return;
    const parts = owned.map(({ app, volume }) => {
      const mirror = mirrorOf(volume);
      const copy = mirror?.peer === move.to ? mirror.copy : this.voters[0].newCopy();
      const handover = { cause: 'switch' } as const;
      return {
        app: app.id,
        volume: volume.id,
        source: volume.place.copy,
        copy,
        handover,
        hold: volume.heldBy as OpId,
      };
    });
    if (this.files.round(peer, { to: move.to, parts }, true))
      this.voters[0].ask(peer, { type: 'volume.handOver', to: move.to, parts });
    this.#moves.delete(peer);
  }

  #keep(peer: SimPeer): void {
    if (!peer.isRunning() || peer.trouble !== null) return;
    const busy = this.#moves.has(peer) ? this.#volumes : new Set<VolumeId>();
    const trashed = this.files.trash.filter(({ host }) => host === peer);
    const [step] = planVolumes(peer.state.fold.view, peer.peer, this.files.copies(peer), busy, trashed);
    if (step !== undefined && 'copy' in step && !this.files.keep(peer, step)) return;
    if (step === undefined || !('app' in step)) return;
    const ref = { app: step.app, volume: step.volume, by: peer.peer };
    if (step.tag === 'take') this.voters[0].ask(peer, { type: 'volume.ready', ...ref, copy: step.copy });
    if (step.tag === 'return') this.voters[0].ask(peer, { type: 'volume.return', ...ref });
    if (step.tag === 'release') this.voters[0].ask(peer, { type: 'volume.hold', ...ref, why: null });
  }
}
