import type { ContainerCreateOptions } from 'dockerode';
import { readScript } from '../../../../../outside/read-script.ts';
import type { HostHelper } from '../host-script.ts';
import type { KeptHelper } from '../kept-helper.ts';
import { helperContainer } from '../labels.ts';

const SCRIPT = readScript(import.meta.dirname, 'list-listeners.pl');
const ASK_MS_MAX = 15_000;

/** The installed service cannot see the sockets of containers, so another container does. */
export function listenerHelper(helper: HostHelper): ContainerCreateOptions {
  return {
    ...helperContainer('port-watcher', helper),
    Entrypoint: ['/usr/bin/perl', '-e', SCRIPT],
    StopSignal: 'SIGKILL',
    HostConfig: {
      NetworkMode: 'host',
      PidMode: 'host',
      CapAdd: ['SYS_PTRACE', 'DAC_READ_SEARCH'],
    },
  };
}

/** Lists the host's sockets, and which of these containers has each. Without containers, the helper stops. */
export async function listenerLines(
  helper: KeptHelper,
  containers: readonly string[],
): Promise<readonly string[]> {
  if (containers.length === 0) {
    helper.stop();
    return [];
  }
  const answer = await helper.ask(ASK_MS_MAX, 'a request for open ports', containers.join(' '));
  return answer.split('\n');
}
