import type { Logger } from 'pino';
import { PlatformError } from '../../../../src/errors.ts';
import type { Store } from '../../../../src/interfaces/store.ts';
import { isMadeFrom } from '../../../../src/peer/work.ts';
import { freshVotes, type Votes } from '../../../../src/data/roles/ballot.ts';
import { GAP_MS_MAX, REST_MS } from '../../../../src/data/roles/timing.ts';
import { isCalm, type VoterState, type VoterWorld } from '../../../../src/data/roles/voting.ts';
import type { Step } from '../../../../src/step.ts';
import { Changes } from '../../../lib/waiting/changes.ts';
import { onGrid } from '../../../lib/waiting/timers.ts';
import { votesShape } from './vote-shapes.ts';

/** Fills only while the disk hangs. The oldest events are then dropped, and their senders repeat them. */
const INBOX_MAX = 200;
const READ_AGAIN_MS = 5_000;

type Tick = { readonly tag: 'tick' };

export type VotesKeeperParts<State, Event, World, Effect> = {
  /** Names the stored votes. */
  readonly key: string;
  readonly store: Pick<Store, 'getRecord' | 'putRecord'>;
  /** Null once the volume is gone or has another base, or the agent closes. */
  readonly world: () => World | null;
  readonly restore: (votes: Votes, now: number) => State;
  readonly step: (state: State, event: Event | Tick, world: World) => Step<State, Effect>;
  readonly perform: (effect: Effect) => void;
  /** Called in the same turn as a step whose votes must be stored. If it throws, they are not. */
  readonly beforeStore?: (before: State, next: State) => void;
  /** Called after each step, before its effects. */
  readonly afterStore?: (state: State) => void;
  /** Called after each step. Returns the longest wait for the next, unless the voter is calm. */
  readonly follow: (before: State, state: State, world: World) => number;
  /** Lets a calm voter rest until these values change. It must then get a `look` every `GAP_MS_MAX`. */
  readonly signsOf?: (state: State, world: World) => readonly unknown[] | null;
  readonly log: Logger;
};

/** Runs one voter's state machine for one volume. Others see a state only once its votes are on disk. */
export class VotesKeeper<
  State extends VoterState,
  Event extends { readonly tag: string },
  World extends VoterWorld,
  Effect,
> {
  readonly #parts: VotesKeeperParts<State, Event, World, Effect>;
  readonly #changes = new Changes();
  readonly #inbox: (Event | Tick)[] = [];
  #state: State | null = null;
  #isStoreFailing = false;
  #isRestOver: (() => boolean) | null = null;
  readonly when = this.#changes.when;

  constructor(parts: VotesKeeperParts<State, Event, World, Effect>) {
    this.#parts = parts;
  }

  get state(): State | null {
    return this.#state;
  }

  dispatch(event: Event | Tick): void {
    if (event.tag === 'tick' && this.#inbox.length > 0) return;
    if (this.#inbox.push(event) > INBOX_MAX) this.#inbox.shift();
    this.#changes.announce();
  }

  /** Ends a rest if there is a reason. It costs far less than a step. */
  look(): void {
    if (this.#isRestOver?.() === true) this.dispatch({ tag: 'tick' });
  }

  /** Resolves when the world has ended. */
  async run(): Promise<void> {
    const { world: worldOf, restore, perform, follow, log } = this.#parts;
    const stored = await this.#read();
    if (stored === 'ended') return;
    try {
      for (let world = worldOf(); world !== null; world = worldOf()) {
        const before = this.#state ?? restore(stored ?? freshVotes(world.published), world.now);
        // Read before the step, so that no change falls between the two.
        const signs = this.#parts.signsOf?.(before, world) ?? null;
        const { state, effects } = await this.#step(before, this.#inbox.shift() ?? { tag: 'tick' }, world);
        this.#state = state;
        this.#parts.afterStore?.(state);
        for (const effect of effects) perform(effect);
        if (state.votes.roles !== before.votes.roles) log.info({ roles: state.votes.roles }, 'roles changed');
        this.#changes.announce();
        const waitMs = follow(before, state, world);
        const isResting = waitMs < GAP_MS_MAX && state.votes === before.votes && isCalm(state);
        if (isResting && signs !== null && !this.#isStoreFailing) await this.#rest(state, world, signs);
        else await this.when(() => this.#inbox.length > 0, { withinMs: isResting ? restMs() : waitMs });
      }
    } finally {
      this.#state = null;
      this.#changes.announce();
    }
  }

  /** Waits while the votes cannot be read, because a voter that began afresh could break its promises. */
  async #read(): Promise<Votes | null | undefined | 'ended'> {
    const { key, store, world, log } = this.#parts;
    for (let isFirst = true; world() !== null; isFirst = false) {
      try {
        return votesShape.nullish().parse(await store.getRecord(key));
      } catch (err) {
        if (!(err instanceof PlatformError)) throw err;
        if (isFirst) log.error({ key, err }, 'cannot read a vote');
        await this.when(() => world() === null, { withinMs: READ_AGAIN_MS });
        // Their senders have long given up.
        this.#inbox.length = 0;
      }
    }
    return 'ended';
  }

  async #rest(state: State, world: World, signs: readonly unknown[]): Promise<void> {
    this.#isRestOver = () => {
      const current = this.#parts.signsOf?.(state, world) ?? null;
      return current === null || !isMadeFrom(signs, current);
    };
    await this.when(() => this.#inbox.length > 0, { withinMs: onGrid(REST_MS) });
    this.#isRestOver = null;
  }

  async #step(before: State, event: Event | Tick, world: World): Promise<Step<State, Effect>> {
    const { key, store, step, log } = this.#parts;
    const next = step(before, event, { ...world, canPersist: !this.#isStoreFailing });
    if (next.state.votes === before.votes && !this.#isStoreFailing) return next;
    try {
      this.#parts.beforeStore?.(before, next.state);
      // After a failure, this first overwrites what the failed write may have left.
      await store.putRecord(key, next.state.votes);
      this.#isStoreFailing = false;
      return next;
    } catch (err) {
      if (!this.#isStoreFailing) log.error({ err }, 'failed to store a vote');
      this.#isStoreFailing = true;
      return step(before, event, { ...world, canPersist: false });
    }
  }
}

/** Outlasts the time between two answers of a database server, which cause a step anyway. */
function restMs(): number {
  const ms = onGrid(GAP_MS_MAX);
  return ms < 0.75 * GAP_MS_MAX ? ms + GAP_MS_MAX / 2 : ms;
}
