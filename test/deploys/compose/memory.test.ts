import { expect, test } from 'vitest';
import { fitWarnings } from '../../../cli/lib/deploys/compose/apply/fit.ts';
import { limitKeys } from '../../../cli/lib/deploys/export/limit-keys.ts';
import type { PeerResource } from '../../../src/api/hosts/peer.ts';
import { plan } from './plan.ts';

const ALL = { mem_limit: '6144m', mem_reservation: '100m', cpus: 1.5, pids_limit: 50 };

test.each([
  ['', {}],
  ['mem_limit: 0, pids_limit: -1, cpus: many', {}],
  ['mem_limit: 6g, mem_reservation: 100m, cpus: 1.5, pids_limit: 50', ALL],
  [
    'deploy: { resources: { limits: { memory: 6g, cpus: "1.5", pids: 50 }, reservations: { memory: 100m } } }',
    ALL,
  ],
  ['mem_limit: 1k, mem_reservation: 1g', { mem_limit: '6m', mem_reservation: '6m' }],
  ['mem_limit: 6g, x-kith: { size: basic }', { mem_limit: '1024m' }],
])('plans and exports the limits of "%s"', async (keys, exported) => {
  const { services } = await plan(`services: { a: { image: a, ${keys} } }`);
  expect(services.map(({ settings, size }) => limitKeys(settings, size ?? 'Basic').keys)).toEqual([exported]);
});

test('names the services that will not fit', () => {
  const peers = ['ash', 'elm'].map(
    (name) =>
      ({ name, runtime: 'docker', state: 'alive', memory_mib: 2_000, memory_used_mib: 512 }) as PeerResource,
  );
  const large = { reservedMiB: 1_000, usedMiB: 1_000 };
  const demands = [
    { service: 'a', host: 'ash', ...large },
    { service: 'b', host: 'ash', ...large },
    { service: 'c', host: null, ...large },
    { service: 'd', host: null, reservedMiB: 0, usedMiB: 64 },
  ];
  expect(fitWarnings(demands, peers)).toEqual([
    'b will not fit: "ash" does not have another 1000 MiB of free memory',
    'd may not fit: no host has another 64 MiB of free memory',
  ]);
});
