import type { Logger } from 'pino';
import { asError } from '../../src/errors.ts';
import type { PeerEffect } from '../../src/peer/effects.ts';
import type { PeerEvent } from '../../src/peer/events.ts';
import { stepPeer } from '../../src/peer/step-peer.ts';
import type { PeerState } from '../../src/peer/state.ts';
import type { Step } from '../../src/step.ts';
import { Changes } from '../lib/waiting/changes.ts';
import { now } from './clock.ts';
import { WakeTimer } from './wake-timer.ts';

const STORE_RETRY_MS = 500;

type EffectTag = PeerEffect['tag'];
type EffectOf<Tag extends EffectTag> = Extract<PeerEffect, { readonly tag: Tag }>;
/** The loop waits for `persist` and `sendOps`. All other performers only hand work to its owner. */
type Performer<Tag extends EffectTag> = (effect: EffectOf<Tag>) => unknown;
/** Passes an event to `handle` at once, whole or in parts. */
type Guard = (event: PeerEvent, handle: (event: PeerEvent) => void) => void;

/** Whether an effect may overtake those that wait for the disk. It may if it promises nothing about the ledger. */
const OVERTAKES: { readonly [Tag in EffectTag]: (effect: EffectOf<Tag>) => boolean } = {
  send: ({ message }) => ['swim', 'digest', 'release-answer', 'pledge-ask', 'pledge'].includes(message.t),
  answer: ({ result }) => !result.ok,
  persist: () => false,
  sendOps: () => false,
  gossip: () => false,
  release: () => false,
  duties: () => false,
  probePorts: () => true,
  askRouter: () => true,
  challenge: () => true,
  members: () => true,
  dyno: () => true,
  oneOffLease: () => true,
  removeDyno: () => true,
  warm: () => true,
  saveNaps: () => true,
  holdAddresses: () => true,
  address: () => true,
  routes: () => true,
  alarm: () => true,
};

/**
 * Drives the state machine: feeds it one event at a time and performs the effects in order. Effects that depend on a
 * write are queued until it is durable. Independent effects skip the queue.
 */
export class PeerLoop {
  /** Announces each change of state. */
  readonly changes = new Changes();
  #state: PeerState;
  readonly #performers: { [Tag in EffectTag]?: Performer<Tag> } = {};
  readonly #started = Promise.withResolvers<void>();
  /** Events that arrived before the start, in order. Null once the loop runs. */
  #early: PeerEvent[] | null = [];
  readonly #log: Logger;
  readonly #guard: Guard;
  #ordered: PeerEffect[] = [];
  #isDraining = false;
  #drained: Promise<void> = Promise.resolve();
  readonly #timer = new WakeTimer({
    mono: (): number => performance.now(),
    after: (ms, run): (() => void) => {
      const timer = setTimeout(run, ms);
      return () => clearTimeout(timer);
    },
    dispatch: (event): void => this.dispatch(event),
    onOverdue: (timers): void => this.#log.warn({ timers }, 'timers stay overdue'),
  });
  #isClosed = false;
  /** The latest write error, or null while the store is working. */
  #storeError: Error | null = null;

  /** The state can be read at once, but nothing happens until `start`. */
  constructor(state: PeerState, log: Logger, guard: Guard = (event, handle) => handle(event)) {
    this.#state = state;
    this.#log = log;
    this.#guard = guard;
  }

  /** Registers the function that carries out one kind of effect. */
  perform<Tag extends EffectTag>(tag: Tag, performer: Performer<Tag>): void {
    Object.assign(this.#performers, { [tag]: performer });
  }

  start(first: Step<PeerState, PeerEffect>): void {
    const missing = Object.keys(OVERTAKES).filter((tag) => !(tag in this.#performers));
    if (missing.length > 0) throw new Error(`No part performs these effects: ${missing.join(', ')}`);
    const early = this.#early ?? [];
    this.#early = null;
    this.#apply(first, now().mono);
    for (const event of early) this.dispatch(event);
    this.#started.resolve();
  }

  get started(): Promise<void> {
    return this.#started.promise;
  }

  /** Resolves once no effect waits for the disk. */
  get drained(): Promise<void> {
    return this.#drained;
  }

  get state(): PeerState {
    return this.#state;
  }

  get storeError(): Error | null {
    return this.#storeError;
  }

  dispatch(event: PeerEvent): void {
    if (this.#isClosed) return;
    if (this.#early !== null) {
      this.#early.push(event);
      return;
    }
    this.#guard(event, (part) => this.#step(part));
  }

  #step(event: PeerEvent): void {
    const time = now();
    let next: Step<PeerState, PeerEffect>;
    try {
      next = stepPeer(this.#state, event, time);
    } catch (err) {
      // The state is unchanged, so the event is dropped without partial effects.
      this.#log.error({ event: event.tag, err }, 'event dropped');
      this.#schedule(time.mono);
      return;
    }
    this.#apply(next, time.mono);
  }

  #apply(next: Step<PeerState, PeerEffect>, steppedAt: number): void {
    this.#state = next.state;
    this.#carryOut(next.effects);
    this.#rescue();
    this.#schedule(steppedAt);
    this.changes.announce();
  }

  close(): void {
    this.#isClosed = true;
    this.#timer.stop();
  }

  #schedule(steppedAt: number): void {
    if (!this.#isClosed) this.#timer.follow(this.#state, steppedAt);
  }

  #carryOut(effects: readonly PeerEffect[]): void {
    const persists = effects.some((effect) => effect.tag === 'persist');
    for (const effect of effects) {
      const waits = !tellsGuard(effect) && (persists || !overtakes(effect.tag, effect));
      if (effect.tag === 'persist' || effect.tag === 'sendOps' || (waits && this.#isDraining)) {
        this.#ordered.push(effect);
        if (!this.#isDraining) this.#drained = this.#drain();
      } else {
        this.#perform(effect);
      }
    }
  }

  /** A bad disk blocks the queue, but this peer must still tell the others, follow their routes and give up its work. */
  #rescue(): void {
    const trouble = this.#storeError ?? this.#state.storage;
    if (trouble === null || !this.#ordered.some(needsNoDisk)) return;
    const rescued = this.#ordered.filter(needsNoDisk);
    this.#ordered = this.#ordered.filter((effect) => !needsNoDisk(effect));
    for (const effect of rescued) this.#perform(effect);
  }

  async #drain(): Promise<void> {
    this.#isDraining = true;
    for (let effect = this.#ordered.shift(); effect !== undefined; effect = this.#ordered.shift()) {
      if (effect.tag === 'persist') await this.#persist(effect);
      else if (effect.tag === 'sendOps') await this.#sendOps(effect);
      else this.#perform(effect);
    }
    this.#isDraining = false;
  }

  /** Retries until the write is durable, because the effects queued behind it must not run earlier. */
  async #persist(effect: PeerEffect & { tag: 'persist' }): Promise<void> {
    while (!this.#isClosed) {
      try {
        await this.#call(effect.tag, effect);
        if (this.#storeError !== null) this.#log.info('store accepts writes again');
        this.#storeError = null;
        return;
      } catch (err) {
        // Log only the first failure, since the write is retried twice a second.
        if (this.#storeError === null) this.#log.error({ err }, 'failed to write to store');
        const isNews = this.#storeError === null;
        this.#storeError = asError(err);
        this.#rescue();
        if (isNews) this.changes.announce();
        await new Promise((resolve) => setTimeout(resolve, STORE_RETRY_MS));
      }
    }
    // The loop closed before the write was stored. Nothing that depends on it may be sent or answered.
    this.#ordered = [];
  }

  async #sendOps(effect: PeerEffect & { tag: 'sendOps' }): Promise<void> {
    try {
      await this.#call(effect.tag, effect);
    } catch (err) {
      this.#log.warn({ peer: effect.to, err }, 'failed to send ops');
    }
  }

  #perform(effect: PeerEffect): void {
    try {
      this.#call(effect.tag, effect);
    } catch (err) {
      this.#log.error({ effect: effect.tag, err }, 'effect failed');
    }
  }

  #call<Tag extends EffectTag>(tag: Tag, effect: EffectOf<Tag>): unknown {
    return this.#performers[tag]?.(effect);
  }
}

function overtakes<Tag extends EffectTag>(tag: Tag, effect: EffectOf<Tag>): boolean {
  return OVERTAKES[tag](effect);
}

/** A guard's end can also come nearer, so these effects never wait, which keeps them in order. */
export function tellsGuard(effect: PeerEffect): boolean {
  return effect.tag === 'oneOffLease' || (effect.tag === 'dyno' && effect.effect.tag === 'guard');
}

/** Whether the effect is right even if the write of its own step is lost. */
export function needsNoDisk(effect: PeerEffect): boolean {
  if (effect.tag === 'dyno') return effect.effect.tag !== 'start';
  if (!('message' in effect)) return overtakes(effect.tag, effect);
  const { t } = effect.message;
  return t.startsWith('facts') || t === 'swim' || t === 'result' || t === 'lease-release';
}
