import type { ContainerCreateOptions } from 'dockerode';
import { within } from '../../../lib/docker/engine.ts';
import { startLineHelper, type LineHelper } from '../../../lib/docker/line-helper.ts';
import { withToolbox } from '../../../lib/docker/toolbox.ts';
import type { HostHelper } from './host-script.ts';

export type HelperParts = { readonly helper: HostHelper; readonly closing: AbortSignal };
type ContainerOf = (helper: HostHelper) => ContainerCreateOptions;

/** A helper container that starts at the first request, and stays for the next. Each answer ends with the line "end". */
export class KeptHelper {
  readonly #parts: HelperParts;
  readonly #containerOf: ContainerOf;
  #link: LineHelper | null = null;

  constructor(parts: HelperParts, containerOf: ContainerOf) {
    this.#parts = parts;
    this.#containerOf = containerOf;
    parts.closing.addEventListener('abort', () => this.stop());
  }

  /** Calls must not overlap. See `within` for `ms` and `what`. */
  ask(ms: number, what: string, request: string): Promise<string> {
    // Housekeeping may have removed the helper since the last request.
    return this.#askOnce(ms, what, request).catch(() =>
      withToolbox(this.#parts.helper, () => this.#askOnce(ms, what, request)),
    );
  }

  stop(): void {
    this.#link?.input.destroy();
    this.#link = null;
  }

  async #askOnce(ms: number, what: string, request: string): Promise<string> {
    const { helper, closing } = this.#parts;
    closing.throwIfAborted();
    const { input, lines } = (this.#link ??= await startLineHelper(helper.engine, this.#containerOf(helper)));
    try {
      closing.throwIfAborted();
      input.write(`${request}\n`);
      return await within(ms, what, readAnswer(lines));
    } catch (error) {
      this.stop();
      throw error;
    }
  }
}

async function readAnswer(lines: AsyncIterator<string>): Promise<string> {
  let answer = '';
  for (;;) {
    const line = await lines.next();
    if (line.done === true) throw new Error('the helper container has exited');
    if (line.value === 'end') return answer;
    answer += `${line.value}\n`;
  }
}
