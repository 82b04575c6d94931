/* Runs a runtime in the namespaces of a private Engine. Each line of input is a call, and gets one line as its answer. */
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { pino } from 'pino';
import { openDockerRuntime } from '../../agent/dynos/runtimes/docker/docker-runtime.ts';
import { openProcessRuntime } from '../../agent/dynos/runtimes/process/process-runtime.ts';
import type { DynoId } from '../../src/ids.ts';
import type { DynoSpec, Runtime } from '../../src/interfaces/runtime.ts';

const [dir = '', host = '', stackImage = '', user = ''] = process.argv.slice(2);
// Only root can reach this Engine. As any other user, the runtime changes the host through helper containers.
if (user !== 'root') process.getuid = () => 1000;

const logged: string[] = [];
const exited: string[] = [];
const log = pino({ level: 'warn' }, { write: (line) => void logged.push(line) });
const startOver = (): void => log.warn('starts over');
let runtime: Runtime;

const calls = {
  async open(kind: 'docker' | 'process') {
    runtime = await (kind === 'docker'
      ? openDockerRuntime({ dir, log, host, stackImage, startOver })
      : openProcessRuntime({ dir, log, cgroups: 'off' }));
    runtime.onEvent((event) => void (event.tag === 'exited' && exited.push(event.dyno)));
    await runtime.list(() => 0);
    await runtime.groups?.link([]);
    return runtime.dynoNetworks;
  },
  close: async () => await runtime[Symbol.asyncDispose](),
  shutdown: () => runtime.shutdown(),
  start: (spec: DynoSpec) => runtime.start(spec),
  exec: async (dyno: DynoId, command: string) =>
    (await text((await runtime.exec(dyno, { command, env: {}, tty: null })).stdio)).trim(),
  problems: async () => ((await runtime.examine?.('attic')) ?? []).filter(({ id }) => id.startsWith('dyno_')),
  blockOutbound: (isBlocked: boolean) => runtime.blockOutbound?.(isBlocked),
  exited: () => exited,
  takeLog: () => logged.splice(0).map((line) => (JSON.parse(line) as { msg: string }).msg),
};
export type Calls = typeof calls;

for await (const line of createInterface({ input: process.stdin })) {
  const [name, ...args] = JSON.parse(line) as [keyof Calls, ...never[]];
  const call = async (): Promise<unknown> => await (calls[name] as (...args: never[]) => unknown)(...args);
  const answer = await call().then(
    (result) => ({ result }),
    (error: Error) => ({ error: `${error.message}\n${logged.join('')}` }),
  );
  process.stdout.write(`${JSON.stringify(answer)}\n`);
}
