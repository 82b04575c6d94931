/** Which runtime a host uses, and why. */
export type HostRuntime = {
  readonly name: string;
  readonly runtime: string;
  /** `pending`: a stack is on its way. `unused`: Docker lacks only a stack. `broken`: it cannot run dynos. */
  readonly state: 'settled' | 'pending' | 'failed' | 'unused' | 'broken';
  readonly message: string;
  /** The message without its subject, if several hosts can share it. */
  readonly predicate?: string;
  /** The part of the message that says how far the stack is. */
  readonly progress?: string;
  /** The agent is about to restart with another runtime, without waiting for a build of the stack. */
  readonly restarts?: true;
  readonly hint: string | null;
};
