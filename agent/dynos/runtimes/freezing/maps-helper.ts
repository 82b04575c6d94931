import type { ContainerCreateOptions } from 'dockerode';
import { readScript } from '../../../../outside/read-script.ts';
import { engineError } from '../../../lib/docker/engine.ts';
import { oneAtATime } from '../../../lib/waiting/one-at-a-time.ts';
import type { HostHelper } from '../docker/host-script.ts';
import { KeptHelper, type HelperParts } from '../docker/kept-helper.ts';
import { helperContainer } from '../docker/labels.ts';
import { parseMapped } from './mapped-files.ts';
import { parseOpened } from './opened-files.ts';

const ASK_MS_MAX = 30_000;

const SCRIPT = readScript(import.meta.dirname, 'maps-helper.sh');

/**
 * Reads the memory maps of containers for an agent that is not root. That takes CAP_SYS_PTRACE, which the installed
 * service lacks, so one small container does it.
 */
export class MapsHelper {
  readonly #helper: KeptHelper;
  readonly #inTurn = oneAtATime();

  constructor(parts: HelperParts) {
    this.#helper = new KeptHelper(parts, helperOf);
  }

  /** @param pids if empty, the helper searches for the container's processes */
  async mapped(container: string, pids: readonly number[]): Promise<bigint[]> {
    return parseMapped(await this.#read('maps', container, pids));
  }

  async opened(container: string, pids: readonly number[]): Promise<bigint[]> {
    return parseOpened(await this.#read('fdinfo', container, pids));
  }

  async #read(what: 'maps' | 'fdinfo', container: string, pids: readonly number[]): Promise<string> {
    const request = `${what} ${container} ${pids.join(' ')}`;
    try {
      const maps = await this.#inTurn(() =>
        this.#helper.ask(ASK_MS_MAX, 'a request for memory maps', request),
      );
      if (/^grep: .*(?:denied|not permitted)$/m.test(maps)) throw new Error('this host forbids it');
      return maps;
    } catch (cause) {
      throw engineError('Cannot see which files a dyno writes', cause);
    }
  }
}

function helperOf(helper: HostHelper): ContainerCreateOptions {
  return {
    ...helperContainer('open-files-reader', helper),
    Entrypoint: ['/bin/bash', '-c', SCRIPT],
    Env: ['LC_ALL=C'],
    HostConfig: { PidMode: 'host', CapAdd: ['SYS_PTRACE'] },
  };
}
