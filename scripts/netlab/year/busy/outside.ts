import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { readScript } from '../../../../outside/read-script.ts';
import { inNetwork } from '../../../lib/agent-process.ts';
import { killProcesses } from '../../../lib/host-processes.ts';
import { must, run } from '../../../lib/kith.ts';
import { APP_SOURCE } from '../../files/folders.ts';
import type { Lab } from '../../lab.ts';
import { TABLES } from '../../mixed/mixed-lab.ts';
import { until } from '../../until.ts';

export const OUTSIDE_PORTS = { volume: 7_101, postgresql: 7_102 } as const;
const SERVICE = 'outside';
const SAID_CHARS_MAX = 600;
const START = readScript(import.meta.dirname, 'outside.sh', {
  NOTES_PORT: OUTSIDE_PORTS.volume,
  ROWS_PORT: OUTSIDE_PORTS.postgresql,
  SERVER_PORT: 7_103,
});

/** Runs the innocent apps outside Kith too, on the PC's disk and within its limits. Disposing the result ends them. */
export async function startOutside({ first: pc, dir }: Lab): Promise<Disposable> {
  using running = new DisposableStack();
  running.defer(() => killProcesses(() => pc.cgroups.processes(SERVICE)));
  const launcher = pc.cgroups.launcher(SERVICE, ...inNetwork(pc.network, 'sh'), '-c', START, 'sh');
  const programs = [join(APP_SOURCE, 'notes.py'), process.execPath, join(dir, 'rows', 'web.js')];
  const { stderr } = spawn(launcher, [join(pc.dir, SERVICE), ...programs], {
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  let said = '';
  stderr.on('data', (data: Buffer) => (said = (said + data.toString()).slice(-SAID_CHARS_MAX)));
  const ask = async (port: number, action: string, arg: string | number): Promise<void> => {
    const [command, ...front] = inNetwork(pc.network, 'curl');
    const args = ['-fsS', '--noproxy', '*', '-d', JSON.stringify([arg]), `127.0.0.1:${port}/${action}`];
    const attempt = async (): Promise<unknown> => {
      const ran = await run(command, [...front, ...args]);
      return must({ ...ran, stderr: ran.stderr + said });
    };
    await until('the programs outside Kith', attempt, 500);
  };
  await ask(OUTSIDE_PORTS.volume, 'accounts', 1e5);
  for (const text of TABLES) await ask(OUTSIDE_PORTS.postgresql, 'postgresql/query', text);
  return running.move();
}
