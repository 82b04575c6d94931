import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pino } from 'pino';
import { expect, test, vi } from 'vitest';
import { ArrivalWatch } from '../../agent/boot/arrival-watch.ts';
import { noteStarted, watchForPoison } from '../../agent/boot/poison.ts';
import { openStore } from '../../agent/hosts/store/store.ts';
import type { ClusterId, OpId } from '../../src/ids.ts';
import type { StoredOp } from '../../src/ledger/op.ts';
import { createSigner, signOp } from '../../src/ledger/signing.ts';
import type { PeerEvent } from '../../src/peer/events.ts';
import { tempDir } from '../helpers/temp-dir.ts';
import { testEpoch } from '../ledger/builders.ts';

const log = pino({ level: 'silent' });
const signer = createSigner(new Uint8Array(32));
const deadly = opNamed('deadly');
const ops = [opNamed('before').bytes, Uint8Array.of(1), deadly.bytes, opNamed('after').bytes];

function opNamed(kind: string): StoredOp {
  const place = { cluster: 'a'.repeat(26) as ClusterId, author: signer.peer, epoch: testEpoch(kind), seq: 0 };
  return signOp({ v: 1, ...place, prev: null, hlc: { ms: 1, n: 0 }, parents: [], kind, body: {} }, signer);
}

/** Simulates an agent that starts well and then receives the ops. Returns those that it skips. */
async function run(dir: string, isAwaited: boolean): Promise<readonly OpId[]> {
  await using store = await openStore(join(dir, 'store'), log);
  using arrivals = new ArrivalWatch(join(dir, 'arriving'));
  const { shunned } = await watchForPoison(store, log, arrivals.culprit);
  await noteStarted(store);
  const folded: Uint8Array[] = [];
  const fold = (event: PeerEvent): void => {
    if (event.tag === 'message' && event.message.t === 'ops') folded.push(...event.message.ops);
    if (folded.includes(deadly.bytes) && !shunned.has(deadly.id)) throw new Error('crash');
  };
  arrivals.guard({ tag: 'message', from: signer.peer, message: { t: 'ops', ops } }, fold, () => isAwaited);
  expect(folded).toEqual(ops);
  return [...shunned.keys()];
}

test('skips a received op after it crashed the agent three times', async () => {
  await using dir = await tempDir();
  for (let runs = 0; runs < 3; runs += 1) await expect(run(dir.path, false)).rejects.toThrow('crash');
  for (let runs = 0; runs < 3; runs += 1) expect(await run(dir.path, false)).toEqual([deadly.id]);
});

test('does not blame an op that others wait for', async () => {
  await using dir = await tempDir();
  for (let runs = 0; runs < 5; runs += 1) await expect(run(dir.path, true)).rejects.toThrow('crash');
});

test('writes nothing once ops have arrived safely for a minute', async () => {
  await using dir = await tempDir();
  const path = join(dir.path, 'arriving');
  using arrivals = new ArrivalWatch(path);
  using now = vi.spyOn(performance, 'now');
  const isNoted: boolean[] = [];
  for (const seconds of [900, 959, 961]) {
    now.mockReturnValue(seconds * 1_000);
    const fold = () => void isNoted.push(!readFileSync(path, 'utf8').startsWith('\n'));
    arrivals.guard({ tag: 'message', from: signer.peer, message: { t: 'ops', ops } }, fold, () => false);
  }
  expect(isNoted).toEqual([true, true, false]);
});
