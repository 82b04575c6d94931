import type { Duplex } from 'node:stream';
import type { DynoId } from '../../../../src/ids.ts';
import { isIdleConnection } from '../../../../src/network/routing/make-way.ts';
import { splice, type Rewrite } from '../../../lib/splice.ts';

type Splice = {
  readonly dyno: DynoId;
  readonly ends: readonly Duplex[];
  /** Monotonic ms. */
  heardAt: number;
  hasClientSpokenLast: boolean;
};

/** The established TCP connections of internal ports, services and published ports. */
export class PortSplices {
  readonly #open = new Set<Splice>();

  join(dyno: DynoId, client: Duplex, server: Duplex, onEnd: () => void, rewrite?: Rewrite): void {
    const open: Splice = {
      dyno,
      ends: [client, server],
      heardAt: performance.now(),
      hasClientSpokenLast: false,
    };
    this.#open.add(open);
    splice(client, server, {
      rewrite,
      onBytes: (_bytes, from) => {
        open.heardAt = performance.now();
        open.hasClientSpokenLast = from === client;
      },
      onEnd: () => {
        this.#open.delete(open);
        onEnd();
      },
    });
  }

  /** Closes the dyno's idle connections. Returns how many remain. */
  endIdle(dyno: DynoId): number {
    let left = 0;
    for (const open of this.#open) {
      if (open.dyno !== dyno) continue;
      const isFlushed = open.ends.every((end) => end.writableLength === 0);
      if (isFlushed && isIdleConnection(performance.now() - open.heardAt, open.hasClientSpokenLast))
        for (const end of open.ends) end.destroy();
      else left += 1;
    }
    return left;
  }
}
