import type { RequestHead } from '../../../../src/network/routing/http1/request-head.ts';
import type { Inbound } from '../clients/inbound.ts';
import type { Plan } from './plan.ts';
import { ReplayBuffer } from './replay-buffer.ts';
import type { Upstream } from '../dynos/upstream.ts';

/** Forwards a request body to the dyno, and buffers its start while a retry is possible. */
export class RequestRelay {
  readonly #inbound: Inbound;
  readonly #head: RequestHead;
  readonly #plan: Plan;
  readonly #replay: ReplayBuffer;
  #upstream: Upstream | null = null;
  #hasContinued = false;
  /** Whether the dyno has accepted the connection. For a remote dyno, the far router confirms this later. */
  #isAccepted = true;
  #isBlocked = false;
  /** The whole request has been received. */
  isDone: boolean;
  /** Body bytes received. */
  bytes = 0;

  constructor(inbound: Inbound, head: RequestHead, plan: Plan, replayBytesMax: number) {
    this.#inbound = inbound;
    this.#head = head;
    this.#plan = plan;
    this.#replay = new ReplayBuffer(replayBytesMax);
    this.isDone = head.body === 0;
  }

  /** Whether everything received so far can be sent again. */
  get canReplay(): boolean {
    return !this.#replay.isForgotten;
  }

  /** Whether we are waiting for the client, not the dyno. */
  get isWaiting(): boolean {
    return !this.isDone && !this.#isBlocked;
  }

  /** Sends the head and the buffered body, then streams the rest. */
  open(upstream: Upstream, headText: string, isLocal: boolean): void {
    this.#upstream = upstream;
    this.#isAccepted = isLocal;
    this.#isBlocked = false;
    upstream.write(headText);
    for (const chunk of this.#replay.chunks) upstream.write(chunk);
    if (this.isDone) return;
    // Between routers, 100 Continue confirms that the dyno was reached. Only then may the near router discard its
    // buffer.
    const isAwaited = this.#plan.isRelay || this.#head.expectsContinue;
    if (isAwaited && !this.#hasContinued) this.#inbound.write('HTTP/1.1 100 Continue\r\n\r\n');
    this.#hasContinued = true;
    this.#ask();
  }

  /** Pauses the body until the next `open`. */
  close(): void {
    this.#upstream = null;
    if (!this.isDone) this.#inbound.wantBody(false);
  }

  push(chunk: Buffer): void {
    this.bytes += chunk.length;
    if (this.#isAccepted && !this.#plan.mayRepeat) this.#replay.forget();
    this.#replay.push(chunk);
    if (this.#isAccepted && this.#replay.isFull) this.#replay.forget();
    if (this.#upstream?.write(chunk) === false) this.#isBlocked = true;
    if (this.#isHeldBack) this.#inbound.wantBody(false);
  }

  accept(): void {
    this.#isAccepted = true;
    if (!this.#plan.mayRepeat) this.#replay.forget();
    this.#ask();
  }

  /** Discards the replay buffer once a response starts, because there will be no retry. */
  forget(): void {
    this.#isAccepted = true;
    this.#replay.forget();
    this.#ask();
  }

  onDrain(): void {
    this.#isBlocked = false;
    this.#ask();
  }

  /** Until the far router confirms that its dyno accepted the connection, send only what the replay buffer can hold. */
  get #isHeldBack(): boolean {
    return this.#isBlocked || (!this.#isAccepted && this.#replay.isFull);
  }

  #ask(): void {
    if (!this.isDone && this.#upstream !== null && !this.#isHeldBack) this.#inbound.wantBody(true);
  }
}
