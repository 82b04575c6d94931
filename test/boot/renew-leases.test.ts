import { randomUUID } from 'node:crypto';
import { pino } from 'pino';
import { expect, test } from 'vitest';
import { renewLeases } from '../../agent/boot/renew-leases.ts';
import { decodeMessage, encodeMessage } from '../../agent/peer/wire.ts';
import { openStore } from '../../agent/hosts/store/store.ts';
import type { DynoId, SlotKey } from '../../src/ids.ts';
import { electorateId } from '../../src/dynos/leases/electorate.ts';
import type { LeaseAsk } from '../../src/dynos/leases/lease.ts';
import { MemoryNetwork } from '../helpers/memory-mesh.ts';
import { tempDir } from '../helpers/temp-dir.ts';

test('a joining peer votes only for renewals, and for one dyno per slot', async () => {
  await using dir = await tempDir();
  await using store = await openStore(dir.path, pino({ level: 'silent' }));
  const network = new MemoryNetwork();
  const [member, joiner] = [network.add('member'), network.add('joiner')];
  await renewLeases(joiner, store, [member.self]);
  const slot = `${randomUUID()}/web.1` as SlotKey;
  const electorate = electorateId([member.self, joiner.self]);
  const renewal: LeaseAsk = {
    t: 'lease-ask',
    slot,
    dyno: 'one' as DynoId,
    token: 7,
    round: 1,
    electorate,
    isRenewal: true,
  };
  const ask = (change: Partial<LeaseAsk>): Promise<unknown> =>
    new Promise((resolve) => {
      member.onFrame((_from, frame) => resolve(decodeMessage(frame)));
      member.send(joiner.self, encodeMessage({ ...renewal, ...change }));
    });
  expect(await ask({ isRenewal: false })).toMatchObject({ vote: 'abstain' });
  expect(await ask({ electorate: electorateId([member.self]) })).toMatchObject({ vote: 'abstain' });
  expect(await ask({})).toMatchObject({ vote: 'yes' });
  expect(await store.getRecord('fences')).toEqual({ [slot]: 7 });
  expect(await ask({ dyno: 'two' as DynoId })).toMatchObject({ vote: 'taken' });
});
