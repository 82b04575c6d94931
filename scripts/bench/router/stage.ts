import { execFileSync, spawnSync } from 'node:child_process';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import type { AgentProcess } from '../../lib/agent-process.ts';
import { hostProcesses } from '../../lib/host-processes.ts';
import { kith, must } from '../../lib/kith.ts';
import { createApp, portOf } from '../bench-app.ts';
import { BenchCluster } from '../cluster.ts';
import { routersOf } from '../usage.ts';
import { SMALL } from './apps.ts';
import { LOAD_CORE, pin, pinSelf, PROXY_CORE } from './cores.ts';
import { startRivals, type Entrance, type Proxy } from './rivals.ts';

export type Stage = {
  /** Kith, nginx, HAProxy and Caddy. */
  readonly proxies: readonly Proxy[];
  /** The agent that runs the dynos, and its router. */
  readonly home: AgentProcess;
  readonly single: Entrance;
  /** The router of the peer that has no dynos. */
  readonly away: Entrance;
  readonly nginx: Entrance;
  readonly dyno: Entrance;
  /** The path of the compiled open-loop.c. */
  readonly openLoop: string;
};

/** Starts and pins everything that the benchmark needs. */
export async function setStage(owner: AsyncDisposableStack): Promise<Stage> {
  checkHost(['/usr/sbin/nginx', '/usr/sbin/haproxy', 'caddy', 'wrk', 'cc'], 'nginx haproxy caddy wrk gcc');
  const pair = owner.use(await BenchCluster.start(2, 'process', { KITH_HTTPS: '0' }));
  const { agents } = pair;
  const [home, away] = agents;
  if (home === undefined || away === undefined) throw new Error('No peer');
  must(await kith(home.dir, ['peers:drain', away.name]));
  const small = await createApp(home, SMALL);
  const openLoop = join(pair.dir, 'open-loop');
  execFileSync('cc', ['-O2', '-o', openLoop, join(import.meta.dirname, 'open-loop.c')]);
  const rivals = await startRivals(pair.dir, { small: Number(small) }, owner);
  for (const { dir } of agents) {
    pin(hostProcesses(dir), LOAD_CORE);
    pin(routersOf(dir), PROXY_CORE);
  }
  owner.use(pinSelf(LOAD_CORE));
  const [single, far] = [entranceOf(home), entranceOf(away)];
  const nginx = rivals.find(({ name }) => name === 'nginx');
  if (nginx === undefined) throw new Error('nginx is not among the proxies');
  return {
    proxies: [{ name: 'Kith', small: single, far }, ...rivals],
    home,
    single,
    away: far,
    nginx: nginx.small,
    dyno: { port: Number(small), pids: [] },
    openLoop,
  };
}

function entranceOf({ dir, ready }: AgentProcess): Entrance {
  return { port: portOf(ready.http), pids: routersOf(dir) };
}

/** @param packages the Debian packages that hold `programs` */
export function checkHost(programs: readonly string[], packages: string): void {
  if (availableParallelism() < 2) throw new Error('The router benchmark needs two cores');
  const missing = [...programs, 'openssl', 'taskset'].filter(
    (name) => spawnSync('which', [name]).status !== 0,
  );
  if (missing.length > 0)
    throw new Error(`Cannot find ${missing.join(', ')}. Run \`apt install ${packages} openssl\``);
}
