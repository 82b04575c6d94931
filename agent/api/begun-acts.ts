import type { CommandContext } from '../../src/ledger/command.ts';
import type { View } from '../../src/ledger/view.ts';
import { intentsOf, type Intents } from '../../src/sites/rollouts/site-changes.ts';

/** A long build must not be forgotten while other commands come and go. */
const ACTS_MAX = 500;

/** What the office intended for its sites before each running command's first write. */
export class BegunActs {
  readonly #intents = new Map<string, Intents>();

  begin(context: CommandContext, view: View): void {
    if (this.before(context) !== undefined) return;
    this.#intents.set(keyOf(context), intentsOf(view));
    const [oldest] = this.#intents.keys();
    if (oldest !== undefined && this.#intents.size > ACTS_MAX) this.#intents.delete(oldest);
  }

  before(context: CommandContext): Intents | undefined {
    return this.#intents.get(keyOf(context));
  }
}

function keyOf({ user, act }: CommandContext): string {
  return JSON.stringify([user, act]);
}
