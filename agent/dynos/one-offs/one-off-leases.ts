import type { LeaseEvent } from '../../../src/dynos/life/types.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { DynoId } from '../../../src/ids.ts';
import type { DynoSpec } from '../../../src/interfaces/runtime.ts';
import { ROUND_MS } from '../../../src/dynos/leases/lease.ts';
import type { Mount } from '../../../src/dynos/leases/volume-lease.ts';
import type { PeerEvent } from '../../../src/peer/events.ts';
import { PROMISE_MS, type LeaseWait } from '../../../src/lib/limits/lease-waits.ts';
import { hasGuard } from '../../../src/lib/limits/needs-lease.ts';

export type LeaseParts = {
  readonly dispatch: (event: PeerEvent) => void;
  readonly whyUnleased: (mounts: readonly Mount[]) => LeaseWait | null;
  readonly files: {
    path(dyno: DynoId): string;
    read(dyno: DynoId): number;
    extend(dyno: DynoId, until: number): void;
    remove(dyno: DynoId): Promise<void>;
  };
};

/** Tells the state machine what one-off dynos mount, and passes its leases on to their guards. */
export class OneOffLeases {
  readonly #parts: LeaseParts;
  /** For each dyno with volumes, what ends its wait for the lease. */
  readonly #entered = new Map<DynoId, () => void>();

  constructor(parts: LeaseParts) {
    this.#parts = parts;
  }

  /** Resolves when the dyno may start. Call it in the same turn as `mounts` were read from the ledger. */
  async enter(dyno: DynoId, mounts: readonly Mount[], command: string): Promise<Pick<DynoSpec, 'leaseFile'>> {
    if (mounts.length === 0) return {};
    const { dispatch, whyUnleased, files } = this.#parts;
    const leased = Promise.withResolvers<void>();
    this.#entered.set(dyno, leased.resolve);
    dispatch({ tag: 'mounted', dyno, mounts });
    if (!mounts.some(hasGuard)) return {};
    let waitedMs = 0;
    const timer = setInterval(() => {
      waitedMs += ROUND_MS;
      const why = whyUnleased(mounts);
      if (waitedMs <= PROMISE_MS && (why === null || why.isNormal)) return;
      const message = `Cannot run "${command}". ${why?.text ?? 'The lease of its volume was not granted'}`;
      leased.reject(new PlatformError('conflict', message, { hint: 'See `kith peers`, and try again' }));
    }, ROUND_MS).unref();
    await leased.promise.finally(() => clearInterval(timer));
    return { leaseFile: files.path(dyno) };
  }

  adopt(dyno: DynoId, mounts: readonly Mount[]): void {
    if (mounts.length === 0) return;
    this.#entered.set(dyno, () => {});
    this.#parts.dispatch({ tag: 'mounted', dyno, mounts, leasedUntil: this.#parts.files.read(dyno) });
  }

  onLeased(dyno: DynoId, { until }: LeaseEvent & { tag: 'leased' }): void {
    const start = this.#entered.get(dyno);
    if (start === undefined) return;
    this.#parts.files.extend(dyno, until);
    start();
  }

  /** @param hasExited false if the dyno may be running although its start failed */
  async leave(dyno: DynoId, hasExited: boolean): Promise<void> {
    if (this.#entered.delete(dyno)) this.#parts.dispatch({ tag: 'unmounted', dyno, hasExited });
    await this.#parts.files.remove(dyno);
  }
}
