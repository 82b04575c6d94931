import { expect, test } from 'vitest';
import { beginLife, stepDyno } from '../../src/dynos/life/life.ts';
import type { AppId, BlobId, DynoId, ProcessType, ReleaseId } from '../../src/ids.ts';
import { slotKey } from '../../src/ids.ts';
import { ownFacts } from '../../src/peer/facts/facts-part.ts';
import type { Work } from '../../src/peer/work.ts';
import type { WantedSlot } from '../../src/dynos/placement/types.ts';
import { Bench } from './builders.ts';
import { deltaBetween } from '../../src/hosts/deltas/delta.ts';
import { parsePeerMessage } from '../../src/peer/parsing/parse-message.ts';

const app = 'app-1' as AppId;
const type = 'web' as ProcessType;
const SLOT: WantedSlot = {
  slot: slotKey(app, type, 1),
  app,
  type,
  index: 1,
  listens: true,
  release: 'release-1' as ReleaseId,
  generation: 'g1.',
  size: 'Basic',
  memoryMiB: 512,
  diskMiB: 512,
  layers: [],
  format: 'slug',
  volumes: [],
  command: 'node server.js',
  arch: 'any',
  slug: 'slug-1' as BlobId,
};

test("a peer's facts stay valid however long a crash reason is", () => {
  const bench = new Bench(1);
  const dyno = 'dyno-1' as DynoId;
  const { state: life } = beginLife(
    { dyno, slot: SLOT, claimedAt: { ms: 1, n: 0 }, crashes: 0 },
    bench.now(),
  );
  const reason = 'tar: ./server.py: Cannot open: Permission denied\n'.repeat(50);
  const crashed = stepDyno(life, { tag: 'failed', reason }, bench.now()).state;
  const work = { state: { ...bench.state, dynos: new Map([[dyno, crashed]]) }, now: bench.now() };
  const facts = ownFacts(work as unknown as Work);
  expect(facts.ends?.[SLOT.slot]).toContain('could not start (tar: ./server.py');
  expect(parsePeerMessage({ t: 'facts-delta', delta: deltaBetween(null, facts) }).tag).toBe('message');
});
