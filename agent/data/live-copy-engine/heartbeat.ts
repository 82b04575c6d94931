/*
 * Feeds without changes share one round per holder, so an idle live copy adds no messages.
 *
 * The first feed's connection carries a `mark`. Every feed then looks at its folders, as in any round. One `beat` names
 * those that found nothing, and the holder dates their mirrors to the mark (`resting-feeds.ts`). The other feeds go on
 * with a whole round. A feed keeps its turn until the beat is over, so nothing else uses the carrier meanwhile.
 */
import { unlessAborted } from '../../lib/waiting/unless-aborted.ts';
import { within } from '../../lib/waiting/within.ts';
import type { Wire } from './wire.ts';

export type Member = {
  readonly wire: Wire;
  /** The holder's name for the connection. */
  readonly name: string;
  /** Whether the holder remembers the names in a connection's last beat. */
  readonly canRepeat: boolean;
  /** Whether the folders still equal the holder's last instant. */
  readonly isUnchanged: () => Promise<boolean>;
};

type Beat = {
  readonly marked: Promise<unknown>;
  readonly looks: Map<Member, Promise<boolean>>;
  readonly accepted: PromiseWithResolvers<ReadonlySet<Member>>;
};

/** A feed that looks for longer, as when its dyno hangs, is left out. */
const LOOKS_MS = 2_000;

/** The writer's end, for one holder. */
export class Heartbeat {
  /** The beat that waits for its mark. */
  #open: Beat | null = null;
  /** The names in each carrier's last beat. */
  readonly #named = new WeakMap<Wire, string>();

  /** Resolves with true once the holder knows that the member's folders were unchanged after this call. */
  async join(member: Member): Promise<boolean> {
    const beat = this.#open ?? this.#begin(member.wire);
    const look = beat.marked.then(member.isUnchanged, () => false);
    beat.looks.set(member, look);
    const both = Promise.allSettled([look, beat.accepted.promise]);
    await unlessAborted(both, member.wire.signal);
    return (await look) && (await beat.accepted.promise).has(member);
  }

  #begin(carrier: Wire): Beat {
    const marked = carrier.ask({ tag: 'mark' }).finally(() => (this.#open = null));
    const beat: Beat = { marked, looks: new Map(), accepted: Promise.withResolvers() };
    marked
      .then(() => this.#send(carrier, beat))
      .then(beat.accepted.resolve, (error: unknown) => {
        // Each member then finds out for itself whether the holder is there.
        carrier.close(error);
        beat.accepted.resolve(new Set());
      });
    return (this.#open = beat);
  }

  async #send(carrier: Wire, { looks }: Beat): Promise<ReadonlySet<Member>> {
    const unchanged: Member[] = [];
    const all = looks.entries().map(async ([member, look]) => (await look) && unchanged.push(member));
    await within(Promise.allSettled(all), LOOKS_MS, () => new Error('A look is late')).catch(() => undefined);
    const members = unchanged.toSorted((a, b) => (a.name < b.name ? -1 : 1));
    if (members.length === 0) return new Set();
    const feeds = members.map(({ name }) => name);
    const isRepeat = members.every(({ canRepeat }) => canRepeat) && this.#named.get(carrier) === feeds.join();
    this.#named.set(carrier, feeds.join());
    const answers = await carrier.ask({ tag: 'beat', ...(!isRepeat && { feeds }) });
    const accepted = members.filter((_, at) => answers[at] === 1);
    for (const { wire } of accepted) wire.rest();
    return new Set(accepted);
  }
}
