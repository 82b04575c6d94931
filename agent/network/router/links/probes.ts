import { backOffMs } from '../../../../src/back-off.ts';

/** Starts one check and calls `done` once with the result. Returns a cancel function. */
type Look = (done: (isWell: boolean) => void) => () => void;

type Probe = { looks: number; timer: NodeJS.Timeout | undefined; stop: () => void };

/** Repeats background checks with exponential backoff until they succeed. */
export class Probes<Key> {
  readonly #firstMs: number;
  readonly #maxMs: number;
  readonly #probes = new Map<Key, Probe>();

  /** @param firstMs delay before the first check; doubles after each one, up to `maxMs` */
  constructor(firstMs: number, maxMs: number) {
    this.#firstMs = firstMs;
    this.#maxMs = maxMs;
  }

  has(key: Key): boolean {
    return this.#probes.has(key);
  }

  keys(): readonly Key[] {
    return [...this.#probes.keys()];
  }

  /** Probes until a check succeeds or `stop` is called. Does nothing if the key is already being probed. */
  start(key: Key, look: Look, onWell: () => void): void {
    if (this.#probes.has(key)) return;
    const probe: Probe = { looks: 0, timer: undefined, stop: () => {} };
    this.#probes.set(key, probe);
    const wait = (): void => {
      probe.looks += 1;
      probe.timer = setTimeout(
        () => {
          probe.stop = look((isWell) => {
            if (this.#probes.get(key) !== probe) return;
            if (!isWell) return wait();
            this.#probes.delete(key);
            onWell();
          });
        },
        backOffMs({ firstMs: this.#firstMs, maxMs: this.#maxMs }, probe.looks, Math.random()),
      );
    };
    wait();
  }

  stop(key: Key): void {
    const probe = this.#probes.get(key);
    if (probe === undefined) return;
    this.#probes.delete(key);
    clearTimeout(probe.timer);
    probe.stop();
  }
}
