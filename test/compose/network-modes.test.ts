import { expect, test } from 'vitest';
import { networkKeys } from '../../cli/lib/export/network-keys.ts';
import { plan } from './plan.ts';

const ALLOWED = { isLegacy: false, allows: () => true };
const VPN = `services:
  torrents: { image: a, network_mode: 'service:vpn' }
  vpn: { image: b, cap_add: [NET_ADMIN], devices: [/dev/net/tun], ports: ['8080:8080'] }`;
const OTHERS = `services:
  home: { image: a, network_mode: host, ports: ['8123:8123', '1900:1900/udp'] }
  vault: { image: a, network_mode: none, hostname: kitchen }`;

test('starts a sidecar after its VPN, which needs no pin', async () => {
  expect((await plan(VPN, {}, ALLOWED)).services).toMatchObject([
    { service: 'vpn', devices: [] },
    { privileges: [{ kind: 'network_of', app: 'vpn' }], needs: [{ condition: 'service_healthy' }] },
  ]);
});

test('refuses a sidecar without consent', async () => {
  const { notes } = await plan(VPN, {}, { isLegacy: false });
  expect(notes.find(({ blocks }) => blocks)?.text).toContain('--allow network');
});

test('applies other modes and hostnames, but not to an existing project', async () => {
  expect((await plan(OTHERS, {}, ALLOWED)).services).toMatchObject([
    { type: 'web', published: [], privileges: [{ kind: 'host_network' }] },
    { settings: { offline: true, hostname: 'kitchen' } },
  ]);
  const [home, vault] = (await plan(OTHERS)).services;
  expect([home?.privileges, vault?.settings]).toEqual([[], { boot_timeout: 600 }]);
});

test('an exported sidecar cannot start without its VPN', () => {
  expect(networkKeys({ privileges: [{ kind: 'network_of', app: 'vpn', type: 'web' }] })).toEqual({
    network_mode: expect.stringContaining('container:${NETWORK_CONTAINER:?'),
  });
});
