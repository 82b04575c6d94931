import { runsServerScript } from '../../src/lib/databases/servers.ts';
import type { ServerLogs } from '../data/databases/postgres/log/server-logs.ts';
import type { AllServices } from './user-services.ts';

const HELD_LINES_MAX = 10_000;

/** Keeps values out of the logs of database servers. Call it before any dyno's output is read. */
export function screenServers(agent: AllServices): void {
  const { loop, chores, dynos, runtime } = agent;
  let logs: ServerLogs | null = null;
  const held: ((loaded: ServerLogs) => void)[] = [];
  // Most hosts run no server, and never load this code.
  const loading = chores.keep({
    name: 'read the logs of database servers',
    watch: () => [logs ?? loop.state.dynos],
    isDue: () =>
      logs === null &&
      (held.length > 0 || loop.state.dynos.values().some(({ slot }) => runsServerScript(slot))),
    async run() {
      const code = await import('../data/databases/postgres/log/server-logs.ts');
      logs ??= new code.ServerLogs({
        ...agent,
        internalHost: runtime.internalHost,
        lives: () => loop.state.dynos,
      });
      for (const read of held.splice(0)) read(logs);
    },
  });
  dynos.screenServers((app, line, pass) => {
    const read = (loaded: ServerLogs): void => pass(loaded.read(app, line));
    if (logs !== null) return read(logs);
    if (held.length < HELD_LINES_MAX && held.push(read) === 1) loading.wake();
  });
}
