import { expect, test } from 'vitest';
import { networkKeys } from '../../../cli/lib/deploys/export/network-keys.ts';
import { plan } from './plan.ts';
import { tunnelRule } from '../../../src/dynos/containers/tunnel-rule.ts';

const ALLOWED = { allows: () => true };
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
  const { notes } = await plan(VPN);
  expect(notes.find(({ blocks }) => blocks)?.text).toContain('--allow network');
});

test('applies other modes and hostnames', async () => {
  expect((await plan(OTHERS, {}, ALLOWED)).services).toMatchObject([
    { type: 'web', published: [], privileges: [{ kind: 'host_network' }] },
    { settings: { offline: true, hostname: 'kitchen' } },
  ]);
});

test('an exported sidecar cannot start without its VPN', () => {
  expect(networkKeys({ privileges: [{ kind: 'network_of', app: 'vpn', type: 'web' }] })).toEqual({
    network_mode: expect.stringContaining('container:${NETWORK_CONTAINER:?'),
  });
});

test('a sidecar of a VPN server can do without a tunnel', async () => {
  const file = VPN.replace('image: a,', 'image: a, x-kith: { tunnel: false },');
  expect((await plan(file, {}, ALLOWED)).services[1]?.settings).toMatchObject({ tunnel: false });
});

test.for([
  [{}, 'at-start'],
  [{ isChecked: false }, 'always'],
  [{ managesNetwork: false, setting: true }, 'at-start'],
  [{ isChecked: false, setting: false }, 'never'],
  [{ managesNetwork: false }, 'never'],
  [{ env: ['TS_AUTHKEY=k', 'TS_EXTRA_ARGS=--advertise-exit-node --ssh'] }, 'never'],
  [{ env: ['TS_AUTHKEY=k', 'TS_EXTRA_ARGS=--exit-node=attic'] }, 'at-start'],
] as const)('with %j, a sidecar needs a tunnel: %s', ([facts, rule]) => {
  const usual = { setting: undefined, isChecked: true, managesNetwork: true, env: [] };
  expect(tunnelRule({ ...usual, ...facts })).toBe(rule);
});
