import { setTimeout as sleep } from 'node:timers/promises';
import type { PeerResource } from '../../../src/api/hosts/peer.ts';
import { listPorts, type WebPorts } from '../../../src/ledger/web-ports/web-port-types.ts';
import type { Client } from '../api/client.ts';

const LOOKS = 30;
const LOOK_MS = 100;

/** Waits briefly until every live host listens on the ports. Returns why some do not. */
export async function closedWebPorts(api: Client, ports: WebPorts): Promise<readonly string[]> {
  const isClosed = ({ state, web_ports: open }: PeerResource): boolean =>
    state === 'alive' && listPorts(ports).some((port) => open?.includes(port) !== true);
  for (let look = 0; look < LOOKS; look += 1) {
    if (!(await api.get('/kith/peers')).some(isClosed)) return [];
    await sleep(LOOK_MS);
  }
  const { problems } = await api.get('/kith/doctor');
  return problems
    .filter(({ id }) => id === 'web_port_closed')
    .map(({ message, hint }) => `${message}\n${hint}`);
}
