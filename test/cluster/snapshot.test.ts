import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { pino } from 'pino';
import { expect, test } from 'vitest';
import { loadSeed } from '../../agent/boot/data-dir.ts';
import { openStore } from '../../agent/hosts/store/store.ts';
import { writeLongLedger } from '../../scripts/bench/scale/long-ledger.ts';
import { askApi } from '../../scripts/lib/peer-api.ts';
import { decodeOp } from '../../src/ledger/codec.ts';
import { createSigner, signOp } from '../../src/ledger/signing.ts';
import { eventually } from '../helpers/eventually.ts';
import { tempDir } from '../helpers/temp-dir.ts';
import { testEpoch } from '../ledger/builders.ts';
import { Peer } from './peer.ts';

/** Replaces each removal with one that accepts none of the host's ops. */
async function undoRemovedHosts(dir: string): Promise<void> {
  await using store = await openStore(join(dir, 'store'), pino({ level: 'silent' }));
  const ops = await Array.fromAsync(
    store.all(() => {}),
    (bytes) => decodeOp(bytes),
  );
  for (const {
    id,
    op: { sig: _sig, ...op },
  } of ops.filter(({ op }) => op.kind === 'member.remove')) {
    const body = { ...(op.body as object), cut: {} };
    const next = { ...op, epoch: testEpoch(id), seq: 0, prev: null, parents: [id], body };
    await store.append([signOp(next, createSigner(loadSeed(dir)))]);
  }
}

test('a killed agent starts from its snapshot, and rebuilds it when a removal undoes ops', async () => {
  await using root = await tempDir();
  using hosts = new DisposableStack();
  const peer = hosts.adopt(new Peer(join(root.path, 'founder'), 'founder'), (each) => each.kill());
  const kill = (): Promise<void> => (peer.agent.signalAgent('SIGKILL'), peer.agent.exited());
  const releases = async (app: string): Promise<unknown[]> =>
    (await askApi(peer, 'GET', `/apps/${app}/releases`)) as unknown[];
  const snapshots = (): Promise<string[]> => readdir(join(peer.dir, 'snapshots'));
  await writeLongLedger(300, peer.dir);
  await peer.start();
  await askApi(peer, 'PATCH', '/apps/app-0/config-vars', { LATE: 'yes' });
  const [listed, saved] = [await releases('app-0'), await snapshots()];
  await kill();
  await peer.start();
  expect([await releases('app-0'), await snapshots()]).toEqual([listed, saved]);
  expect(await askApi(peer, 'GET', '/kith/apps/app-0/verify')).toMatchObject({
    checked: listed.length,
    problems: [],
  });

  // Removed hosts wrote the last releases of this app.
  const { length } = await releases('app-2');
  await kill();
  await undoRemovedHosts(peer.dir);
  await peer.start();
  await eventually(async () => (await releases('app-2')).length < length, { withinMs: 120_000 });
});
