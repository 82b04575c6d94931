import { existsSync } from 'node:fs';
import { readScript } from '../../../../outside/read-script.ts';
import type { Screen } from '../../print/screen.ts';
import { DATA_DIR } from './paths.ts';
import { runProgram, succeeds } from './program.ts';
import { mustBeUnused } from './service-data.ts';
import { STATE_DIR } from './network-unit.ts';

export const REMOVE_PORT_RULES: string = readScript(import.meta.dirname, 'shell/remove-port-rules.sh', {
  STATE_DIR,
});

export const REMOVE_DOCKER_TRACES: string = readScript(import.meta.dirname, 'shell/remove-docker-traces.sh');

/** Only warns if it fails, because a stopped Docker must not block the removal of Kith. */
export async function removeNetworkTraces(screen: Screen): Promise<void> {
  if (!(await succeeds('sh', ['-c', REMOVE_PORT_RULES])))
    screen.warn('The firewall rules of published ports remain until the next boot');
  if (!existsSync('/sys/class/net/kith0') && !(await succeeds('timeout', ['30', 'docker', 'version'])))
    return;
  const remove = async (): Promise<string> => {
    await mustBeUnused(DATA_DIR);
    return runProgram('sh', ['-c', REMOVE_DOCKER_TRACES, 'kith', DATA_DIR]);
  };
  await screen
    .progress("Removing Kith's Docker network and firewall chains", remove, (outcome) => outcome)
    .catch((error: Error) =>
      screen.warn(
        `${error.message}\nRun \`sudo docker network rm kith\` later. The chains disappear at the next boot`,
      ),
    );
}
