import type { Sealed } from '../values.ts';

/** The last thing that a channel was told about one subject, such as a host. */
export type Told = {
  /** Counts the records about the subject. The highest wins, so that no clock decides. */
  readonly serial: number;
  /** Whether the subject was in trouble. */
  readonly isOpen: boolean;
  /** The subject's recent outages. A sender that is itself flapping would forget them. */
  readonly outages: number;
  /** Null if the trouble ended without a message. */
  readonly title: string | null;
  /** Which of the subject's failures the message was about, such as the release `v7`. */
  readonly occasion?: string;
  /** Why the sender gave up. */
  readonly error: string | null;
  /** The recipients that a mail server refused, and its answers. The others got the message. */
  readonly refused?: string;
};

/** A destination of notifications. */
export type Channel = {
  readonly id: string;
  readonly url: Sealed;
  /** Subjects of the builds that failed before the channel was added. */
  readonly past: readonly string[];
  /** By subject. `at` is in wall ms, for display. */
  readonly told: ReadonlyMap<string, Told & { readonly at: number }>;
};

export type ToldRecord = { readonly channel: string; readonly subject: string; readonly told: Told };

export type NotifyBody =
  | {
      readonly kind: 'notify.add';
      readonly channel: string;
      readonly url: Sealed;
      readonly past: readonly string[];
    }
  | { readonly kind: 'notify.heartbeat'; readonly channel: string; readonly url: Sealed }
  | { readonly kind: 'notify.remove'; readonly channel: string }
  | ({ readonly kind: 'notify.told' } & ToldRecord);

export type NotifyCommand =
  | {
      readonly type: 'notify.add';
      readonly isHeartbeat?: boolean;
      /** A private network to allow in the same write. */
      readonly network?: string;
      readonly channel: string;
      readonly url: Sealed;
      readonly past: readonly string[];
    }
  | { readonly type: 'notify.remove'; readonly channel: string }
  | ({ readonly type: 'notify.told' } & ToldRecord);
