/** One of two agents that run as the same peer. */
export type TwinEnd = { readonly run: string; readonly name: string; readonly api: string };

/** How often each run of a peer has displaced another run, and the last two runs involved. */
export type Takeovers = {
  readonly runs: ReadonlyMap<string, { readonly count: number; readonly incarnation: number }>;
  readonly ends: readonly [TwinEnd, TwinEnd];
  /** Monotonic ms. */
  readonly at: number;
};
