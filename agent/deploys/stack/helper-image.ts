import { connectEngine, within } from '../../lib/docker/engine.ts';
import {
  findStackEngine,
  HELPER_LABEL,
  HELPER_REPOSITORY,
  StackEngine,
} from '../../lib/docker/stack-engine.ts';
import { BuildContainer, type BuildJob } from './build-container.ts';

const ASK_MS_MAX = 60_000;

/** Stands in for the stack until this peer has one. The toolbox is cut from it. See `src/deploys/stack/plan-helpers.ts`. */
export class HelperImage {
  readonly name: string;
  readonly #owner: string;

  /** @param owner tells apart the peers that share an Engine */
  constructor(owner: string) {
    this.name = `${HELPER_REPOSITORY}:${owner}`;
    this.#owner = owner;
  }

  async isPresent(): Promise<boolean> {
    return ((await (await findStackEngine())?.image(this.name)) ?? null) !== null;
  }

  async ensure(job: BuildJob, signal: AbortSignal): Promise<void> {
    if (await this.isPresent()) return;
    const container = new BuildContainer(await connectEngine(), `${this.#owner}-helpers`);
    try {
      await container.makeHelperImage(job, this.#owner, signal);
    } finally {
      await container.remove();
    }
  }

  /** Gives the name to that image, and removes Debian's base with `ip`. */
  async replaceWith(image: string): Promise<void> {
    const engine = await connectEngine();
    await new StackEngine(engine).tag(image, this.name);
    await within(
      ASK_MS_MAX,
      'a request to remove images',
      engine.pruneImages({ filters: { label: [HELPER_LABEL] } }),
    );
  }

  async remove(): Promise<void> {
    await new StackEngine(await connectEngine()).untag(this.name);
  }
}
