/** The result of a pure transition: the next state, and the effects that the agent must perform in order. */
export type Step<State, Effect> = { readonly state: State; readonly effects: readonly Effect[] };

/**
 * The time a decision is made at. `mono` (ms since the process started) drives every timer; `wall` (ms since the
 * Unix epoch) is for display and for ordering truly concurrent writes, and is never trusted to be right.
 */
export type Now = {
  readonly mono: number;
  readonly wall: number;
  /** Ms since the host booted. Unlike `mono`, it counts while the host is suspended, and other processes can read it. */
  readonly uptime?: number;
  /** Whether this agent's event loop has hardly rested in the last second or so. */
  readonly isOverloaded?: boolean;
};

export function uptimeOf({ uptime, mono }: Now): number {
  return uptime ?? mono;
}

/** Marks a branch that the types prove unreachable. */
export function assertNever(value: never): never {
  throw new Error(`Unexpected value ${JSON.stringify(value)}`);
}
