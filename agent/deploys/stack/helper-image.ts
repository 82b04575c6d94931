import { connectEngine } from '../../lib/docker/engine.ts';
import { findStackEngine, HELPER_REPOSITORY, StackEngine } from '../../lib/docker/stack-engine.ts';
import { BuildContainer, type BuildJob } from './build-container.ts';

/** What this peer's helper containers run on until it has a stack. See `src/deploys/stack/plan-helpers.ts`. */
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

  /** New helpers then run on that image. Running ones keep theirs. */
  async replaceWith(image: string): Promise<void> {
    await new StackEngine(await connectEngine()).tag(image, this.name);
  }

  async remove(): Promise<void> {
    await new StackEngine(await connectEngine()).untag(this.name);
  }
}
