import { once } from 'node:events';
import { createServer } from 'node:net';
import { listPorts, STANDARD_PORTS } from '../../../src/ledger/web-ports/web-port-types.ts';
import type { Client } from '../api/client.ts';
import type { Screen } from '../print/screen.ts';
import { closedWebPorts } from '../network/web-ports.ts';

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

export async function useStandardPorts(api: Client, screen: Screen): Promise<void> {
  const problems = await screen.progress('Opening ports 80 and 443', async () => {
    await api.patch('/kith/cluster', { web_ports: STANDARD_PORTS });
    return closedWebPorts(api, STANDARD_PORTS);
  });
  for (const problem of problems) screen.warn(problem);
}
