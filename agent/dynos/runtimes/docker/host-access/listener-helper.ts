import { readScript } from '../../../../../outside/read-script.ts';
import { offeredPorts, type HostListener } from '../../../../../src/dynos/containers/host-listeners.ts';
import { within } from '../../../../lib/docker/engine.ts';
import { readAnswer, startLineHelper, type LineHelper } from '../../../../lib/docker/line-helper.ts';
import type { HostHelper } from '../host-script.ts';
import { ownedBy } from '../labels.ts';
import { helperName } from '../../../../lib/docker/helper-name.ts';

const SCRIPT = readScript(import.meta.dirname, 'list-listeners.pl');
const ASK_MS_MAX = 15_000;

/** Finds the ports of containers in the host's network. The installed service cannot see their sockets, so a container does. */
export class ListenerHelper {
  readonly #helper: HostHelper;
  #link: LineHelper | null = null;

  constructor(helper: HostHelper) {
    this.#helper = helper;
  }

  /** Calls must not overlap. Without containers, the helper stops. */
  async portsOf(containers: readonly string[]): Promise<readonly HostListener[]> {
    if (containers.length === 0) {
      this.stop();
      return [];
    }
    // Housekeeping may have removed the helper since the last request.
    return await this.#ask(containers).catch(() => this.#ask(containers));
  }

  stop(): void {
    this.#link?.input.destroy();
    this.#link = null;
  }

  async #ask(containers: readonly string[]): Promise<readonly HostListener[]> {
    const { engine, image, peer } = this.#helper;
    const { input, lines } = (this.#link ??= await startLineHelper(engine, {
      Image: image,
      Entrypoint: ['/usr/bin/perl', '-e', SCRIPT],
      name: helperName('port-watcher'),
      Labels: ownedBy(peer, 'image'),
      StopSignal: 'SIGKILL',
      HostConfig: {
        NetworkMode: 'host',
        PidMode: 'host',
        CapAdd: ['SYS_PTRACE', 'DAC_READ_SEARCH'],
      },
    }));
    try {
      input.write(`${containers.join(' ')}\n`);
      const answer = await within(ASK_MS_MAX, 'a request for open ports', readAnswer(lines));
      return offeredPorts(answer.split('\n'));
    } catch (error) {
      this.stop();
      throw error;
    }
  }
}
