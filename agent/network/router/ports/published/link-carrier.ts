import type { Socket } from 'node:net';
import {
  FRAME,
  FrameReader,
  writeFrame,
} from '../../../../../src/network/routing/published/datagram-frames.ts';
import type { PortKey } from '../../../../../src/network/routing/ports/port-key.ts';
import type { RouteTarget } from '../../../../../src/network/routing/table.ts';
import type { Wire } from '../../io/wire.ts';
import { Attempt, type AttemptOwner } from '../../requests/attempt.ts';
import type { Failure } from '../../requests/failures.ts';
import { learn } from '../../requests/learn.ts';
import type { RouterCore } from '../../router-core.ts';
import { askForPort } from '../ask-for-port.ts';
import { QUEUED_BYTES_MAX, writeOrDrop, type Carrier, type CarrierOwner } from './carrier.ts';

/** TCP needs many minutes to give up on a dead path, so a link that is in use must answer pings. */
const PING_AFTER_MS = 1_000;
const PONG_WITHIN_MS = 5_000;

/** Carries flows over a link to the router of a remote dyno, where far-datagrams.ts serves it. */
export class LinkCarrier implements Carrier, AttemptOwner {
  readonly #core: RouterCore;
  readonly #key: PortKey;
  readonly #target: RouteTarget;
  readonly #owner: CarrierOwner;
  readonly #reader = new FrameReader();
  #attempt: Attempt;
  #stopAsking: () => void = () => {};
  /** Null until the far router has accepted. */
  #link: Socket | null = null;
  readonly #early: Buffer[] = [];
  #earlyBytes = 0;
  #heardAt = 0;
  #pongTimer: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(core: RouterCore, key: PortKey, target: RouteTarget, owner: CarrierOwner) {
    this.#core = core;
    this.#key = key;
    this.#target = target;
    this.#owner = owner;
    this.#attempt = this.#newAttempt();
  }

  send(flow: number, data: Buffer): void {
    this.#write(writeFrame(flow, FRAME.datagram, data));
    if (this.#link === null || this.#pongTimer !== undefined) return;
    if (performance.now() - this.#heardAt < PING_AFTER_MS) return;
    this.#link.write(writeFrame(0, FRAME.ping));
    this.#pongTimer = setTimeout(() => this.#break(), PONG_WITHIN_MS);
  }

  end(flow: number): void {
    this.#write(writeFrame(flow, FRAME.end));
  }

  close(): void {
    this.#isClosed = true;
    clearTimeout(this.#pongTimer);
    this.#stopAsking();
    this.#attempt.end();
    this.#link?.destroy();
  }

  onOpen(attempt: Attempt, wire: Wire): void {
    // `isUpgrade` rules out an HTTP/2 stream, so this is a socket.
    const socket = wire.release() as Socket;
    const request = { key: this.#key, dyno: this.#target.dyno };
    this.#stopAsking = askForPort(socket, request, this.#core.settings.connectMs, (result) => {
      attempt.hear();
      if (typeof result === 'string') this.onFailure(attempt, result);
      else this.#join(socket, result);
    });
  }

  onFailure(attempt: Attempt, failure: Failure): void {
    if (this.#isClosed || attempt !== this.#attempt) return;
    // These failures concern only this port. The dyno may still serve HTTP.
    if (failure !== 'no-such-dyno' && failure !== 'malformed')
      learn(this.#core, this.#target, failure, attempt.isReused);
    if (this.#link !== null || !attempt.isReused) return this.#break();
    this.#stopAsking();
    attempt.end();
    this.#attempt = this.#newAttempt();
  }

  onDoubt(): void {
    // Flows are not hedged. A response or `peer-silent` will follow soon.
  }

  #newAttempt(): Attempt {
    const core = this.#core;
    const attempt = new Attempt(core, this.#target, core.ports.reservation(this.#target, this.#key), this);
    attempt.isUpgrade = true;
    // An attempt can fail at once, and the owner must know this carrier by then.
    queueMicrotask(() => {
      if (!this.#isClosed) attempt.start();
    });
    return attempt;
  }

  #join(link: Socket, rest: Buffer): void {
    this.#link = link;
    this.#stopAsking = () => {};
    // `error` is always followed by `close`.
    link.on('error', () => {});
    link.on('end', () => link.destroy());
    link.on('close', () => this.#break());
    link.on('data', (chunk: Buffer) => this.#onBytes(chunk));
    for (const frame of this.#early.splice(0)) link.write(frame);
    this.#onBytes(rest);
    link.resume();
  }

  #write(frame: Buffer): void {
    if (this.#link !== null) return writeOrDrop(this.#link, frame);
    this.#earlyBytes += frame.length;
    if (this.#earlyBytes <= QUEUED_BYTES_MAX) this.#early.push(frame);
  }

  #onBytes(chunk: Buffer): void {
    this.#heardAt = performance.now();
    clearTimeout(this.#pongTimer);
    this.#pongTimer = undefined;
    for (const { flow, kind, data } of this.#reader.read(chunk))
      if (kind === FRAME.datagram) this.#owner.onReply(flow, data);
  }

  #break(): void {
    if (!this.#isClosed) this.#owner.onBroken();
  }
}
