import type { DynoEvent } from '../../src/dynos/life/types.ts';
import type { WantedSlot } from '../../src/dynos/placement/types.ts';
import type { DynoId } from '../../src/ids.ts';
import type { Runtime } from '../../src/interfaces/runtime.ts';
import { hostOf } from '../../src/network/routing/published/socket-table.ts';
import { boundSockets, heldBy } from '../lib/processes/bound-sockets.ts';

/** Most dynos are up by then, and cost only a timer. */
const FIRST_LOOK_MS = 3_000;
/** The pause between looks is this share of the wait so far, because a start may take hours. */
const PAUSE_SHARE = 0.2;
const [PAUSE_MS_MIN, PAUSE_MS_MAX] = [2_000, 30_000];
/** The Engine's name server listens inside each container's network. */
const DOCKER_DNS = '127.0.0.11';

type Opened = DynoEvent & { tag: 'opened' };

export type PortWatchParts = {
  readonly runtime: Pick<Runtime, 'kind' | 'pidOf'>;
  readonly closing: AbortSignal;
  readonly report: (dyno: DynoId, event: DynoEvent) => void;
};

/** Reports the TCP ports that a dyno has opened while Kith waits for another. It reads /proc, and connects to none. */
export class PortWatch {
  readonly #parts: PortWatchParts;
  readonly #timers = new Map<DynoId, NodeJS.Timeout>();

  constructor(parts: PortWatchParts) {
    this.#parts = parts;
  }

  begin(dyno: DynoId, slot: WantedSlot): void {
    const { closing, report } = this.#parts;
    const began = performance.now();
    const look = async (): Promise<void> => {
      // The runtime may be away, and the next look asks again.
      const opened = await this.#openedBy(dyno, slot).catch(() => null);
      if (closing.aborted || !this.#timers.has(dyno)) return;
      const pauseMs = PAUSE_SHARE * (performance.now() - began);
      lookIn(Math.min(Math.max(pauseMs, PAUSE_MS_MIN), PAUSE_MS_MAX));
      if (opened !== null) report(dyno, opened);
    };
    const lookIn = (ms: number): void =>
      void this.#timers.set(dyno, setTimeout(() => void look(), ms).unref());
    if (!this.#timers.has(dyno)) lookIn(FIRST_LOOK_MS);
  }

  end(dyno: DynoId): void {
    clearTimeout(this.#timers.get(dyno));
    this.#timers.delete(dyno);
  }

  /** Any user may read a process's socket table. Only a shared network needs its open files, which are private. */
  async #openedBy(dyno: DynoId, slot: WantedSlot): Promise<Opened | null> {
    const { runtime } = this.#parts;
    const pid = (await runtime.pidOf?.(dyno)) ?? null;
    if (pid === null) return null;
    const network = runtime.kind === 'process' ? 'process' : slot.network === undefined ? 'own' : 'shared';
    const all = await boundSockets('tcp', pid);
    const own = network === 'own' ? all : await heldBy(pid, all);
    const places = own.map((socket) => ({ host: hostOf(socket), port: socket.port }));
    // With SO_REUSEPORT, each worker has a socket.
    const distinct = new Map(places.map((place) => [`${place.host} ${place.port}`, place]));
    return {
      tag: 'opened',
      network,
      places: [...distinct.values()].filter(({ host }) => host !== DOCKER_DNS),
    };
  }
}
