import type { ExecSession } from '../../../../src/interfaces/runtime.ts';
import type { KeeperEvent } from './keeper-client.ts';

type Ended = Awaited<ExecSession['ended']>;

const UNKNOWN: Ended = { status: null, signal: null };

/** Tracks exec commands until the keeper reports their exit. */
export class ExecSessions {
  readonly #open = new Map<string, (ended: Ended) => void>();

  /** Call before sending the request to the keeper, which may report the exit immediately. */
  open(id: string): Promise<Ended> {
    const { promise, resolve } = Promise.withResolvers<Ended>();
    this.#open.set(id, resolve);
    return promise;
  }

  isOpen(id: string): boolean {
    return this.#open.has(id);
  }

  onEvent(event: KeeperEvent): void {
    if (event.tag !== 'exited') return;
    this.close(event.dyno, { status: event.status, signal: event.signal });
  }

  close(id: string, ended = UNKNOWN): void {
    this.#open.get(id)?.(ended);
    this.#open.delete(id);
  }

  /** Ends all sessions with an unknown status, after the connection to the keeper is lost. */
  closeAll(): void {
    for (const id of this.#open.keys()) this.close(id);
  }
}
