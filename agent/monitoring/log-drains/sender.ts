import type { Logger } from 'pino';
import type { UrlRules } from '../../../src/lib/outside/url-rules.ts';
import type { LogDrainQueue } from './drain-queue.ts';

/** A sender takes batches from the queue until its signal aborts, and puts undelivered ones back. */
export type SenderParts = {
  readonly queue: LogDrainQueue;
  /** `d.<uuid>`. */
  readonly token: string;
  /** Called when a connection fails. Some errors are reported in the app's log. */
  readonly onFailure: (error: unknown) => void;
  /** Called with the cause after a failed delivery, and with null after one that worked. */
  readonly onResult: OnResult;
  /** Restricts the addresses that the URL may point to; null allows all. */
  readonly rules: UrlRules | null;
  readonly log: Logger;
} & Patience;

/** Timeouts that tests override. */
export type Patience = {
  /** How long a receiver has to respond to a batch. */
  readonly answerMs?: number | undefined;
  /** How long a cancelled sender may wait for confirmation of the messages in flight. */
  readonly finishMs?: number | undefined;
};

export const FINISH_MS = 1_500;

export type OnResult = (cause: string | null, areLinesLost?: boolean) => void;
