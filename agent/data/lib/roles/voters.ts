import type { Logger } from 'pino';
import { messageOf } from '../../../../src/errors.ts';
import type { PeerId } from '../../../../src/ids.ts';
import type { LocalPeer } from '../../../../src/interfaces/local-peer.ts';
import type { Mesh } from '../../../../src/interfaces/mesh.ts';
import type { Command } from '../../../../src/ledger/command.ts';
import { GAP_MS_MAX } from '../../../../src/data/roles/timing.ts';
import { BY_KITH } from '../../../lib/by-kith.ts';
import { askPeer } from '../../../lib/peer-service/ask.ts';
import type { PeerService } from '../../../lib/peer-service/service.ts';
import { pause } from '../../../lib/waiting/pause.ts';
import type { Tasks } from '../../../lib/waiting/tasks.ts';
import { every } from '../../../lib/waiting/timers.ts';

const SEND_MS = 5_000;
const AGAIN_MS = 1_000;

export type VotersParts = {
  readonly localPeer: LocalPeer;
  readonly mesh: Pick<Mesh, 'open' | 'nameOf' | 'serve'>;
  readonly closing: AbortSignal;
  readonly tasks: Tasks;
  readonly log: Logger;
};

type Runnable = { run(): Promise<void>; look(): void; dispatch(event: { readonly tag: 'tick' }): void };

/** Runs this peer's keepers of votes, and delivers their messages and commands. */
export class Voters<Keeper extends Runnable> {
  readonly #parts: VotersParts;
  readonly #running = new Map<string, Keeper>();
  readonly #writing = new Set<string>();
  /** Ends the timer that all keepers share. */
  #looking = new AbortController();
  /** Why the last command failed. A full disk refuses every repeat, and may also hold the log. */
  #failure: string | null = null;

  constructor(parts: VotersParts) {
    this.#parts = parts;
    parts.closing.addEventListener('abort', () => this.tick(), { once: true });
  }

  of(key: string, create: () => Keeper): Keeper {
    const { tasks, closing } = this.#parts;
    const known = this.#running.get(key);
    if (known !== undefined) return known;
    const keeper = create();
    this.#running.set(key, keeper);
    if (closing.aborted) return keeper;
    if (this.#running.size === 1) {
      this.#looking = new AbortController();
      every(GAP_MS_MAX, this.#looking.signal, () => this.#running.forEach((each) => each.look()));
    }
    tasks.run('keep roles', async () => {
      try {
        await keeper.run();
      } finally {
        await pause(AGAIN_MS, closing);
        this.#running.delete(key);
        if (this.#running.size === 0 || closing.aborted) this.#looking.abort();
      }
    });
    return keeper;
  }

  tick(): void {
    for (const keeper of this.#running.values()) keeper.dispatch({ tag: 'tick' });
  }

  send<Request>(peer: PeerId, service: PeerService<Request>, request: NoInfer<Request>): void {
    const { mesh, tasks, closing, log } = this.#parts;
    const options = { withinMs: SEND_MS, signal: AbortSignal.any([closing]) };
    tasks.run('send a vote', () =>
      askPeer(mesh, peer, service, request, options).catch((err: unknown) =>
        log.debug({ peer, err }, 'vote was not delivered'),
      ),
    );
  }

  /** Callers repeat a command until the view shows its result. */
  write(command: Command): void {
    const { localPeer, tasks, closing, log } = this.#parts;
    const key = JSON.stringify(command);
    if (this.#writing.has(key) || closing.aborted) return;
    this.#writing.add(key);
    tasks.run('write roles', async () => {
      try {
        await localPeer.command(command, BY_KITH);
        this.#failure = null;
      } catch (err) {
        if (this.#failure !== messageOf(err))
          log.warn({ command: command.type, err }, 'failed to write roles');
        this.#failure = messageOf(err);
        await pause(AGAIN_MS, closing);
      }
      this.#writing.delete(key);
    });
  }
}
