import { randomUUID } from 'node:crypto';
import { pino } from 'pino';
import { expect, test } from 'vitest';
import { keepLeases, readLeases } from '../../agent/boot/keep-leases.ts';
import { readPast } from '../../agent/boot/past.ts';
import { renewLeases } from '../../agent/boot/renew-leases.ts';
import { now } from '../../agent/peer/clock.ts';
import { openStore } from '../../agent/hosts/store/store.ts';
import type { DynoId, SlotKey } from '../../src/ids.ts';
import { electorateId } from '../../src/dynos/leases/electorate.ts';
import { LEASE_MS } from '../../src/dynos/leases/lease.ts';
import { uptimeOf } from '../../src/step.ts';
import { eventually } from '../helpers/eventually.ts';
import { MemoryNetwork } from '../helpers/memory-mesh.ts';
import { tempDir } from '../helpers/temp-dir.ts';

const log = pino({ level: 'silent' });

test('a slow start renews only leases that still run and that a majority grants', async () => {
  await using dir = await tempDir();
  await using store = await openStore(dir.path, log);
  const network = new MemoryNetwork();
  const [mesh, voter] = [network.add('starting'), network.add('voter')];
  const lease = (dyno: string, leftMs: number) => ({
    slot: `${randomUUID()}/web.1` as SlotKey,
    dyno: dyno as DynoId,
    token: 7,
    until: uptimeOf(now()) + leftMs,
  });
  const taken = lease('taken', LEASE_MS);
  const held = [lease('ended', -1), lease('rebooted', 3_600_000), taken, lease('running', LEASE_MS)];
  const vote = await renewLeases(voter, store, [mesh.self]);
  const electorate = electorateId([mesh.self, voter.self]);
  await vote({ ...taken, t: 'lease-ask', dyno: 'rival' as DynoId, round: 1, electorate, isRenewal: true });
  const volume = lease('volume.copy', LEASE_MS);
  const guards = { writer: [volume.dyno], both: [volume.dyno, taken.dyno] };
  const extended = new Map<string, number>();
  const leaseFiles = { extend: (dyno: DynoId, until: number) => void extended.set(dyno, until) };
  using opened = new DisposableStack();
  const kept = await keepLeases(
    { incarnation: 1, others: [voter.self], held: [...held, volume], guards },
    { mesh, store, leaseFiles, log },
  );
  opened.use(kept);
  await eventually(() => extended.size >= 3);
  expect([...extended.keys()].sort()).toEqual(['both', 'running', 'writer']);
  expect(extended.get('both')).toBeLessThanOrEqual(taken.until);
});

test('saved leases are void once another agent has run', async () => {
  await using dir = await tempDir();
  await using store = await openStore(dir.path, log);
  const saved = { incarnation: (await readPast(store)).incarnation, others: [], held: [] };
  await store.putRecord('leases', saved);
  expect(await readLeases(store)).toEqual(saved);
  await readPast(store);
  expect(await readLeases(store)).toBeNull();
});
