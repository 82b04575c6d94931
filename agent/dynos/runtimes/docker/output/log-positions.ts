import type { KeptChore } from '../../../../lib/chores/chore-types.ts';
import type { KnownDynos } from '../known-dynos.ts';
import type { DockerParts } from '../parts.ts';

/** Longer than the agent takes to record the lines it received, so a saved position never skips unsaved lines. */
const SAVE_EVERY_MS = 3_000;

/** Saves how far each log has been read, so that the next agent can resume there. Rests while no dyno writes. */
export class LogPositions {
  readonly #dynos: KnownDynos;
  readonly #files: DockerParts['files'];
  readonly #saving: KeptChore;
  #isBehind = false;

  constructor(dynos: KnownDynos, { files, chores }: Pick<DockerParts, 'files' | 'chores'>) {
    this.#dynos = dynos;
    this.#files = files;
    this.#saving = chores.keep({
      name: 'save log positions',
      isDue: () => this.#isBehind,
      firstMs: SAVE_EVERY_MS,
      everyMs: SAVE_EVERY_MS,
      run: () => this.save(),
    });
  }

  onOutput(): void {
    if (this.#isBehind) return;
    this.#isBehind = true;
    this.#saving.wake();
  }

  async save(): Promise<void> {
    for (const dyno of this.#dynos.all()) {
      const position = dyno.newPosition();
      if (position !== null) await this.#files.savePosition(dyno.parts.dyno, position);
    }
    this.#isBehind = this.#dynos.all().some((dyno) => dyno.hasUnsavedPosition);
  }
}
