import { closedKind } from '../../../../src/lib/outside/address-kind.ts';

const LOOK_EVERY_MS = 1_000;
const TELL_EVERY_MS = 60_000;

/** Reports untrusted proxies on non-public addresses. This misconfiguration is easily mistaken for a bug in the app. */
export class ProxyWatch {
  readonly #tell: (address: string) => void;
  #dueAt = 0;

  constructor(tell: (address: string) => void) {
    this.#tell = tell;
  }

  /** Records that an untrusted address sent `X-Forwarded-For`. */
  see(address: string): void {
    const now = performance.now();
    if (now < this.#dueAt) return;
    // Ignore public addresses: anyone on the internet can claim to be a proxy.
    const isNear = closedKind(address) !== null;
    this.#dueAt = now + (isNear ? TELL_EVERY_MS : LOOK_EVERY_MS);
    if (isNear) this.#tell(address);
  }
}
