import type { Logger } from 'pino';
import { PlatformError } from '../../../../src/errors.ts';
import type { Chores } from '../../../lib/chores/chores.ts';
import type { KeptChore } from '../../../lib/chores/chore-types.ts';
import { shortId } from '../../../lib/docker/docker.ts';
import { engineError, isAway, unlessGone, within, type Engine } from '../../../lib/docker/engine.ts';

const REMOVE_MS_MAX = 30_000;

type Parts = { readonly engine: Engine; readonly chores: Chores; readonly log: Logger };

/** Removes containers. One that the Engine cannot remove holds up nothing else: it is tried again, and reported. */
export class Removals {
  readonly #parts: Parts;
  readonly #stuck = new Set<string>();
  readonly #retries: KeptChore;

  constructor(parts: Parts) {
    this.#parts = parts;
    this.#retries = parts.chores.keepEach({
      name: 'remove stuck containers',
      due: () => this.#stuck,
      workOf: (id) => `remove the Docker container ${shortId(id)}`,
      run: (id) =>
        this.#remove(id).catch((cause: unknown) => {
          const { code, message } = engineError('Nothing needs it any more, but Docker refuses', cause);
          const hint = `Restart Docker or the host, or see why with \`docker rm -f ${shortId(id)}\``;
          throw new PlatformError(code, message, { hint, cause });
        }),
    });
  }

  /** Rejects only if the Engine is away. */
  async remove(id: string): Promise<void> {
    if (this.#stuck.has(id)) return;
    try {
      await this.#remove(id);
    } catch (err) {
      if (isAway(err)) throw err;
      this.#parts.log.warn({ container: id, err }, 'could not remove a container yet');
      this.#stuck.add(id);
      this.#retries.wake();
    }
  }

  async #remove(id: string): Promise<void> {
    const removing = unlessGone(this.#parts.engine.getContainer(id).remove({ force: true, v: true }));
    await within(REMOVE_MS_MAX, 'a request to remove a container', removing);
    this.#stuck.delete(id);
  }
}
