import type { Duplex } from 'node:stream';
import type { DynoId } from '../../../../src/ids.ts';
import type { Timed } from '../io/deadlines.ts';
import type { RouterCore } from '../router-core.ts';
import { splice } from '../../../lib/splice.ts';

/** Forwards bytes in both directions after a 101, until both sides close or the idle timeout expires. */
export class Tunnel implements Timed {
  dueAt: number;
  /** Bytes sent from the dyno to the client. */
  bytes = 0;
  readonly #client: Duplex;
  readonly #dyno: Duplex;
  readonly #dynoId: DynoId | undefined;
  #isIdle = false;

  /** @param onEnd called once, after both sockets have closed */
  constructor(
    core: RouterCore,
    client: Duplex,
    dyno: Duplex,
    dynoId: DynoId | undefined,
    idleMs: number,
    onEnd: (isIdle: boolean) => void,
  ) {
    this.#client = client;
    this.#dyno = dyno;
    this.#dynoId = dynoId;
    this.dueAt = performance.now() + idleMs;
    core.deadlines.add(this);
    splice(client, dyno, {
      onBytes: (bytes, from) => {
        this.dueAt = performance.now() + idleMs;
        if (from === dyno) this.bytes += bytes;
      },
      onEnd: () => {
        core.deadlines.delete(this);
        onEnd(this.#isIdle);
      },
    });
  }

  onDue(): void {
    this.#isIdle = true;
    this.#close();
  }

  makeWay(dyno: DynoId): void {
    if (dyno === this.#dynoId) this.#close();
  }

  #close(): void {
    this.#client.destroy();
    this.#dyno.destroy();
  }
}
