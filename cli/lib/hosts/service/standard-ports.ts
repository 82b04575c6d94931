import { once } from 'node:events';
import { existsSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { listPorts, STANDARD_PORTS } from '../../../../src/ledger/web-ports/web-port-types.ts';
import type { Client } from '../../api/client.ts';
import type { Screen } from '../../print/screen.ts';
import { closedWebPorts } from '../../network/web-ports.ts';
import { PORTS_MARK } from './paths.ts';

/** Whether nothing listens on these ports, at any address of this host. */
export async function arePortsFree(ports: readonly number[] = listPorts(STANDARD_PORTS)): Promise<boolean> {
  for (const port of ports) {
    const probe = createServer().listen(port);
    try {
      await once(probe, 'listening');
    } catch {
      return false;
    }
    await once(probe.close(), 'close');
  }
  return true;
}

/**
 * Opens ports 80 and 443 for a new cluster, also if an earlier install failed or found them taken. A cluster that is in
 * use by now keeps its URLs.
 * @returns whether another program is in the way
 */
export async function settleStandardPorts(api: Client, screen: Screen): Promise<boolean> {
  if (!existsSync(PORTS_MARK)) return false;
  const { members, web_ports: ports } = await api.get('/kith/cluster');
  if (ports == null && members.length === 1 && (await api.get('/apps')).length === 0) {
    if (!(await arePortsFree())) return true;
    await useStandardPorts(api, screen);
  }
  rmSync(PORTS_MARK, { force: true });
  return false;
}

async function useStandardPorts(api: Client, screen: Screen): Promise<void> {
  const problems = await screen.progress('Opening ports 80 and 443', async () => {
    await api.patch('/kith/cluster', { web_ports: STANDARD_PORTS });
    return closedWebPorts(api, STANDARD_PORTS);
  });
  for (const problem of problems) screen.warn(problem);
}
