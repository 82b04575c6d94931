/** What a person reads. `event` is for programs, such as `host.down`. */
export type Notice = { readonly event: string; readonly title: string; readonly text: string };

/** `id` is the same on every peer and in every attempt, so that a receiver can drop a repeat. */
export type Message = Notice & { readonly id: string; readonly isProblem: boolean };

/**
 * The state of one subject, such as a host, as this peer sees it now. A subject without a finding is `gone`.
 * - `bad`, `good`: a lasting state, reported when it changes
 * - `once`: an event that has no recovery
 * - `gone`: the subject no longer exists, which ends its trouble. Without a notice, the message quotes the last one
 * - `unclear`: the last message stands
 */
export type Finding = {
  readonly subject: string;
  /** An app whose failing dynos need no further message. */
  readonly explains?: string;
} & (
  | { readonly state: 'bad'; readonly notice: Notice; readonly holdMs: number }
  | { readonly state: 'good' | 'once'; readonly notice: Notice }
  | { readonly state: 'gone'; readonly notice?: Notice }
  | { readonly state: 'unclear' }
);

/** Longer than an agent's restart, and than a takeover of dynos. */
export const DOWN_MS = 60_000;
/** For dynos that are expected to come up: a first start on a slow host, or a volume that is being copied. */
export const EXPECTED_MS = 15 * 60_000;

/** @param holdMs how long the trouble must last before it is reported */
export function bad(subject: string, holdMs: number, notice: Notice): Finding {
  return { subject, state: 'bad', holdMs, notice };
}

export function good(subject: string, event: string, title: string): Finding {
  return { subject, state: 'good', notice: { event, title, text: '' } };
}

export function unclear(subject: string): Finding {
  return { subject, state: 'unclear' };
}
