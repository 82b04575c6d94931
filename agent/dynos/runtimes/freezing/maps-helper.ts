import type { ContainerCreateOptions } from 'dockerode';
import { readScript } from '../../../../outside/read-script.ts';
import { engineError, within } from '../../../lib/docker/engine.ts';
import { Semaphore } from '../../../lib/waiting/semaphore.ts';
import { ownedBy } from '../docker/labels.ts';
import { readAnswer, startLineHelper, type LineHelper } from '../../../lib/docker/line-helper.ts';
import type { DockerParts } from '../docker/parts.ts';
import { parseMapped } from './mapped-files.ts';
import { parseOpened } from './opened-files.ts';
import { helperName } from '../../../lib/docker/helper-name.ts';

const ASK_MS_MAX = 30_000;

const SCRIPT = readScript(import.meta.dirname, 'maps-helper.sh');

type Parts = Pick<DockerParts, 'engine' | 'peer' | 'stackImage'>;

/**
 * Reads the memory maps of containers for an agent that is not root. That takes CAP_SYS_PTRACE, which the installed
 * service lacks, so one small container does it.
 */
export class MapsHelper {
  readonly #parts: Parts;
  readonly #turn = new Semaphore(1);
  readonly #closing = new AbortController();
  #link: LineHelper | null = null;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** @param pids if empty, the helper searches for the container's processes */
  async mapped(container: string, pids: readonly number[]): Promise<bigint[]> {
    return parseMapped(await this.#read('maps', container, pids));
  }

  async opened(container: string, pids: readonly number[]): Promise<bigint[]> {
    return parseOpened(await this.#read('fdinfo', container, pids));
  }

  async #read(what: 'maps' | 'fdinfo', container: string, pids: readonly number[]): Promise<string> {
    const request = `${what} ${container} ${pids.join(' ')}\n`;
    try {
      // The helper may have exited since the last request.
      const maps = await this.#turn.run(this.#closing.signal, () =>
        this.#ask(request).catch(() => this.#ask(request)),
      );
      if (/^grep: .*(?:denied|not permitted)$/m.test(maps)) throw new Error('this host forbids it');
      return maps;
    } catch (cause) {
      throw engineError('Cannot see which files a dyno writes', cause);
    }
  }

  close(): void {
    this.#closing.abort();
    this.#link?.input.destroy();
  }

  async #ask(request: string): Promise<string> {
    this.#closing.signal.throwIfAborted();
    const { input, lines } = (this.#link ??= await startLineHelper(
      this.#parts.engine,
      helperOf(this.#parts),
    ));
    try {
      this.#closing.signal.throwIfAborted();
      input.write(request);
      return await within(ASK_MS_MAX, 'a request for memory maps', readAnswer(lines));
    } catch (error) {
      input.destroy();
      this.#link = null;
      throw error;
    }
  }
}

function helperOf({ stackImage, peer }: Parts): ContainerCreateOptions {
  return {
    Image: stackImage,
    Entrypoint: ['/bin/bash', '-c', SCRIPT],
    Env: ['LC_ALL=C'],
    name: helperName('open-files-reader'),
    Labels: ownedBy(peer, 'image'),
    HostConfig: { PidMode: 'host', CapAdd: ['SYS_PTRACE'] },
  };
}
