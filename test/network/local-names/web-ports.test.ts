import { expect, test } from 'vitest';
import { plainUrl, urlPorts } from '../../../src/api/routing/web-url.ts';
import type { PeerFacts } from '../../../src/facts.ts';
import type { PeerId } from '../../../src/ids.ts';
import type { PeerStatus } from '../../../src/interfaces/local-peer.ts';
import { emptyFold } from '../../../src/ledger/fold.ts';
import { STANDARD_PORTS } from '../../../src/ledger/web-ports/web-port-types.ts';
import { startApi } from '../../api/harness.ts';
import { differingWebPorts } from '../../../src/monitoring/problems/checks/network.ts';

const router = (...listening: number[]) => ({
  httpPort: 8001,
  httpsPort: null,
  webPorts: { listening, failed: [] },
});

function hostAt(name: string, port: number): PeerStatus {
  return {
    peer: name as PeerId,
    verdict: 'alive',
    facts: { name, addrs: { http: `10.0.0.1:${port}` } } as PeerFacts,
  };
}

test("URLs and redirects use the cluster's ports only where the host has them", () => {
  const view = { ...emptyFold().view, webPorts: STANDARD_PORTS };
  expect(urlPorts(view, router(8001, 80, 443))).toEqual({ http: 80, https: 443 });
  expect(urlPorts(view, router(8001, 80))).toEqual({ http: 80, https: null });
  expect(plainUrl('blog.local', view, router(8001, 80))).toBe('http://blog.local/');
  expect(plainUrl('blog.local', view, router(8001, 443))).toBe('http://blog.local:8001/');
});

test('doctor reports a cluster in which only some hosts have port 80', () => {
  const { view } = emptyFold();
  expect(differingWebPorts(view, [hostAt('ash', 80), hostAt('birch', 8001)])).toMatchObject([
    { id: 'web_ports_differ' },
  ]);
  expect(differingWebPorts(view, [hostAt('ash', 8001), hostAt('birch', 8002)])).toEqual([]);
});

test("a port is either the cluster's or an app's", async () => {
  await using api = await startApi();
  const set = (ports: unknown) => api.call('PATCH', '/kith/cluster', { web_ports: ports });
  const publish = (port: number) =>
    api.call('POST', '/kith/apps/blog/published-ports', { type: 'web', port });
  await api.call('POST', '/apps', { name: 'blog' });
  expect((await set({ http: 80, https: 80 })).status).toBe(422);
  expect((await set(STANDARD_PORTS)).body).toMatchObject({ web_ports: STANDARD_PORTS });
  expect((await publish(443)).status).toBe(409);
  expect((await set(null)).body).toMatchObject({ web_ports: null });
  expect((await publish(443)).status).toBe(201);
  expect((await set(STANDARD_PORTS)).body).toMatchObject({
    message: expect.stringContaining('"blog" has published it'),
  });
});
