import type { RouterCore } from '../router-core.ts';
import { writePortKey, type PortKey } from '../../../../src/network/routing/ports/port-key.ts';

/** Minimum interval between identical log lines for a port. */
const SAME_AFTER_MS = 5_000;

/** Writes a port's failures to its app's log. Repeats are suppressed and counted. */
export class PortComplaints {
  readonly #core: RouterCore;
  readonly #key: PortKey;
  /** For each of the few descriptions: when it was last logged (monotonic ms) and how often it was suppressed since. */
  readonly #said = new Map<string, { atMs: number; leftOut: number }>();

  constructor(core: RouterCore, key: PortKey) {
    this.#core = core;
    this.#key = key;
  }

  /** @param key the port that was asked for, if the listener serves several */
  add(desc: string, key: PortKey = this.#key): void {
    const app = this.#core.ports.get(this.#key)?.app;
    if (app === undefined) return;
    const now = performance.now();
    const last = this.#said.get(desc);
    if (last !== undefined && now - last.atMs < SAME_AFTER_MS) {
      last.leftOut += 1;
      return;
    }
    const more = last === undefined || last.leftOut === 0 ? '' : ` more=${last.leftOut}`;
    this.#said.set(desc, { atMs: now, leftOut: 0 });
    const port = this.#core.ports.service(key)?.port ?? writePortKey(key);
    const text = `at=error desc="${desc}" port=${port}${more}`;
    this.#core.logs.write(app, Date.now(), text);
  }
}
