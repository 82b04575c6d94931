import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { STEADY_MS } from '../../src/outcomes/limits.ts';
import type { DynoLife } from '../../src/dynos/life/types.ts';
import type { AppId, BlobId } from '../../src/ids.ts';
import { stackStanding } from '../../src/ledger/cluster/stack-image.ts';
import { DEFAULT_POLICY } from '../../src/ledger/protection/policy.ts';
import { choiceHere } from '../../src/peer/patches/choose-root.ts';
import { hasPatchWork } from '../../src/peer/patches/has-patch-work.ts';
import { NO_PATCHES, type PatchMemory, type PatchReply } from '../../src/peer/patches/patch-work.ts';
import { stepPatches } from '../../src/peer/patches/step-patches.ts';
import { mustHaveWayBack, stackHoldResource } from '../../src/peer/patches/stack-hold.ts';
import { peerStatusesIn } from '../../src/peer/peer-statuses.ts';
import { routeTable } from '../../src/peer/routes/route-table.ts';
import type { SimPeer } from './sim-peer.ts';
import type { Stage } from './stage.ts';

/** On such an image, dynos exit at once, exit after 12 s, never listen or answer 500; or only workers exit. */
export const IMAGE_FLAWS = ['crash', 'late', 'deaf', 'errors', 'worker'] as const;
const LOOK_MS = 500;

/**
 * Gives a stage's hosts Docker and the stack image `first`. An image has the flaw that its name begins with.
 *
 * Invariants: no host chooses an image that it knows to be held back, and no dyno cycles before its host has the image.
 */
export class SimPatches {
  /** The images to whose dynos a router has sent visitors. */
  readonly visited = new Set<string>();
  /** Each start, in the form `web.1 first`. */
  readonly starts: string[] = [];
  cyclingMax = 0;
  /** A flaw that dynos have on every image. */
  flaw: string | undefined;
  /** After this time, a worker without a flaw has done its work, and ends with status 0. */
  workerEndsMs: number | undefined;
  /** Overrides what `/` returns on an image. */
  readonly statuses = new Map<string, number>();
  jobs: readonly string[] = [];
  readonly #stage: Stage;
  readonly #names = new Map<BlobId | undefined, string>();
  readonly #seen = new Set<string>();

  constructor(stage: Stage, isOn = true) {
    this.#stage = stage;
    stage.do(stage.peer(0), { type: 'settings.set', changes: { 'patch-stacks': isOn } });
    this.publish('first', stage.peers);
    stage.run(2_000);
    for (const peer of stage.peers) peer.crash('power-off');
    for (const peer of stage.peers) {
      const { runtime } = peer;
      const { onStart } = runtime;
      peer.runtimeKind = 'docker';
      runtime.statusOf = (life) =>
        this.statuses.get(this.#names.get(life.slot.root) ?? '') ??
        (this.#flawOf(life) === 'errors' ? 500 : 200);
      runtime.listens = (life) => !['crash', 'deaf'].includes(this.#flawOf(life));
      runtime.onStart = (life) => {
        onStart(life);
        this.starts.push(this.#label(life));
        const afterMs = { crash: 300, late: 12_000, ...(life.slot.type === 'worker' && { worker: 3_000 }) }[
          this.#flawOf(life)
        ];
        if (afterMs !== undefined) stage.sim.clock.after(afterMs, () => runtime.crash(life.dyno));
        else if (life.slot.type === 'worker' && this.workerEndsMs !== undefined)
          stage.sim.clock.after(this.workerEndsMs, () => runtime.crash(life.dyno, 0));
      };
      peer.start();
      this.#look(peer, peer.run, NO_PATCHES, []);
    }
    stage.run(60_000);
    this.starts.length = 0;
  }

  publish(name: string, holders: readonly SimPeer[] = [this.#at]): void {
    const blob = hash('sha256', name) as BlobId;
    this.#names.set(blob, name);
    for (const peer of holders) {
      peer.disk.blobs.add(blob);
      peer.dispatch({ tag: 'blobs', held: [...peer.disk.blobs].sort() });
    }
    this.#stage.ask(this.#at, {
      type: 'stack.set',
      name: 'kith/stack:bookworm',
      arch: 'x64',
      blob,
      bytes: 1,
    });
    this.#stage.run(1_000);
  }

  /** The image does not fit on the host, whose Docker has `former`. Null gives the host room again. */
  cramp(peer: SimPeer, wait: { image: string; former: string } | null): void {
    const idOf = (name: string): BlobId => hash('sha256', name) as BlobId;
    const lack = wait && { awaitsRoom: [{ image: idOf(wait.image), former: idOf(wait.former) }] };
    peer.dispatch({ tag: 'docker', fact: { state: 'usable', detail: '', ...lack } });
  }

  /** Moves the hour of a policy that is otherwise off. */
  setHour(inMs: number): void {
    const at = new Date(this.#at.now().wall + inMs);
    const cron = `${at.getUTCMinutes()} ${at.getUTCHours()} * * *`;
    const policy = { ...DEFAULT_POLICY, hasBackups: false, hasCopies: false, hasFailover: false, cron };
    this.#stage.do(this.#at, { type: 'protection.set', policy });
  }

  /** Holds the app on its former image as a person does, and waits as `kith stack:hold` does. */
  hold(app: AppId, withinMs = 120_000): void {
    const look = () =>
      [this.#at.state.fold.view, peerStatusesIn(this.#at.state), this.#stage.app(this.#at, app)] as const;
    mustHaveWayBack(...look());
    this.#stage.do(this.#at, { type: 'stack.hold', app, isOn: true });
    const isBack = (): boolean => {
      const { on_hold: isOn, waits_for: left } = stackHoldResource(...look());
      return isOn && left.length === 0;
    };
    this.#stage.until('the dynos are back', isBack, withinMs);
  }

  standing(app: AppId): string {
    return stackStanding(this.#at.state.fold.view, this.#stage.app(this.#at, app));
  }

  reach(app: AppId, standing: string, withinMs = 900_000): void {
    this.#stage.until(`the app is ${standing}`, () => this.standing(app) === standing, withinMs);
    this.#stage.run(40_000);
  }

  /** The image of each process. */
  images(): readonly string[] {
    return this.#lives()
      .map(({ slot }) => this.#names.get(slot.root) ?? '')
      .sort();
  }

  get #at(): SimPeer {
    return this.#stage.peers.find((peer) => peer.isRunning()) ?? this.#stage.peer(0);
  }

  #lives(): readonly DynoLife[] {
    return this.#stage.peers.flatMap(({ runtime }) =>
      [...runtime.processes.values()].map(({ life }) => life),
    );
  }

  #label({ slot }: DynoLife): string {
    return `${slot.type}.${slot.index} ${this.#names.get(slot.root)}`;
  }

  #flawOf({ slot }: DynoLife): string {
    return this.flaw ?? this.#names.get(slot.root)?.split(' ')[0] ?? '';
  }

  #look(peer: SimPeer, run: number, before: PatchMemory, heard: PatchReply[]): void {
    const { clock } = this.#stage.sim;
    const replies = peer.run === run ? heard : [];
    let memory = peer.run === run ? before : NO_PATCHES;
    const runNow = peer.run;
    clock.after(LOOK_MS, () => this.#look(peer, runNow, memory, replies));
    if (!peer.isRunning() || clock.now < peer.stalledUntil) return;
    this.#observe(peer);
    if (!hasPatchWork(peer.state) && memory.attempts.size === 0) return void (memory = NO_PATCHES);
    const step = stepPatches(
      memory,
      replies.splice(0),
      { state: peer.state, steadyMs: STEADY_MS },
      peer.now(),
    );
    memory = step.state;
    for (const effect of step.effects) {
      if (!peer.isRunning()) return;
      if (effect.type === 'stack.footing') this.#stage.ask(peer, effect);
      else if (effect.type === 'jobs') replies.push({ id: effect.id, jobs: this.jobs });
      else if (effect.type === 'prepare' && peer.state.identity.docker?.awaitsRoom !== undefined)
        replies.push({ id: effect.id });
      else if (effect.type === 'prepare')
        peer.warm(effect.slots.at(-1) ?? assert.fail(), (ok) =>
          replies.push({ id: effect.id, ...(ok && { isPrepared: true }) }),
        );
      else {
        const life = peer.state.dynos.get(effect.dyno);
        if (effect.type === 'ask')
          replies.push({ id: effect.id, status: life ? peer.runtime.statusOf(life) : null });
        else {
          const wanted = life && choiceHere(peer.state, life.slot)?.wanted.id;
          assert(
            effect.event.tag !== 'cycle' || (wanted && peer.disk.blobs.has(wanted)),
            'cycled without the image',
          );
          peer.dispatch({ tag: 'dyno', dyno: effect.dyno, event: effect.event });
        }
      }
    }
  }

  #observe({ state, name, run }: SimPeer): void {
    const lives = [...state.dynos.values()];
    const holds = lives.flatMap(({ dyno, slot }) => {
      const hold = choiceHere(state, slot)?.hold;
      const key = `${name} ${run} ${slot.app} ${hold?.image} ${hold?.mark} ${choiceHere(state, slot)?.wanted.id}`;
      const isNew = this.#seen.has(key) && !this.#seen.has(dyno);
      assert(
        !isNew ||
          hold === undefined ||
          (hold.isAsked ? slot.root === choiceHere(state, slot)?.wanted.id : hold.image !== slot.root),
        `${name} chose an image that is held back`,
      );
      return [key, dyno];
    });
    for (const each of holds) this.#seen.add(each);
    this.cyclingMax = Math.max(this.cyclingMax, lives.filter(({ isCycling }) => isCycling).length);
    const routed = Object.values(routeTable(state, 1, { domain: null, internalHost: null }).apps).flatMap(
      ({ up }) => up,
    );
    for (const { dyno, slot } of this.#lives())
      if (routed.some((target) => target.dyno === dyno)) this.visited.add(this.#names.get(slot.root) ?? '');
  }
}
