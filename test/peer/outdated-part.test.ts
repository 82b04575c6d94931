import { expect, test } from 'vitest';
import { vectorOf } from '../../src/ledger/author-logs.ts';
import type { Command } from '../../src/ledger/command.ts';
import type { StoredOp } from '../../src/ledger/op.ts';
import { homeOf } from '../../src/peer/homes.ts';
import { beginWork } from '../../src/peer/work.ts';
import { FEW_OPS } from '../../src/hosts/sync/heights.ts';
import { appId, createApp, deploy, setConfig, TestPeer } from '../ledger/builders.ts';
import { storedLedger } from '../sim/sim-snapshots.ts';
import { Bench, foundingOps, meet, only, sentTo } from './builders.ts';

const REFUSED = { ok: false, error: { code: 'unavailable' } };
const ROTATE: Command = { type: 'key.rotate', key: 'next' };

function hearOps(self: Bench, from: Bench, ops: readonly StoredOp[]): void {
  self.hear(from, { t: 'ops', ops: ops.map(({ bytes }) => bytes) });
}

function resultOf(self: Bench, command: Command): unknown {
  return only(self.command(command), 'answer')[0]?.result;
}

/** `self` runs on a snapshot that includes an app which `remover` has undone. */
function undoing(): { self: Bench; remover: Bench } {
  const ops = foundingOps(3);
  const outcast = new TestPeer(3);
  outcast.receive(ops);
  outcast.run(createApp());
  outcast.run(deploy('undone', 1, { release: 'migrate' }));
  const self = new Bench(2, storedLedger(outcast.ops, 2, outcast.wall));
  const remover = new Bench(1, { ops });
  remover.command({ type: 'member.remove', peer: outcast.id });
  hearOps(self, remover, remover.stored);
  expect(self.state.fold.needsRefold).toBe(true);
  return { self, remover };
}

test('neither a user nor the peer itself builds on undone ops', () => {
  const { self } = undoing();
  expect(resultOf(self, setConfig({ A: '1' }))).toMatchObject(REFUSED);
  self.run(60_000);
  expect(self.stored.filter(({ op }) => op.author === self.id)).toEqual([]);
});

test('the requester makes a write that its outdated home peer refuses', () => {
  const { self, remover } = undoing();
  meet(self, remover);
  const [command = ROTATE] = Array.from({ length: 30 }, (_, n) => `app-${n}`)
    .map((name): Command => ({ type: 'app.create', app: appId(2), name, fallbackName: name }))
    .filter((each) => homeOf(beginWork(remover.state, remover.now()), each) === self.id);
  const replies = sentTo(remover.command(command), self).flatMap((sent) =>
    sentTo(self.hear(remover, sent), remover),
  );
  expect(replies).toMatchObject([{ t: 'result', result: { ok: false } }]);
  const effects = replies.flatMap((reply) => remover.hear(self, reply));
  expect(only(effects, 'answer')).toMatchObject([{ result: { ok: true } }]);
});

test('a peer that is far behind places and writes only when it has caught up, or the ops stop coming', () => {
  const ops = foundingOps(2);
  const [self, other, writer] = [new Bench(1, { ops }), new Bench(2), new TestPeer(2)];
  writer.receive(ops);
  const first = [
    createApp(),
    deploy('old', 1),
    { type: 'formation.scale', app: appId(1), updates: [{ type: 'web', quantity: 1 }] } as const,
  ].flatMap((command) => writer.run(command));
  const rest = Array.from({ length: FEW_OPS + 1 }, (_, n) =>
    writer.run({ type: 'key.rotate', key: `k${n}` }),
  ).flat();
  const tellVector = (): void =>
    void self.hear(other, { t: 'vector', vector: vectorOf(writer.logs), facts: {}, final: true });
  self.run(60_000);
  tellVector();
  hearOps(self, other, first);
  self.run(10_000);
  expect([self.state.dynos.size, resultOf(self, ROTATE)]).toMatchObject([0, REFUSED]);

  tellVector();
  self.run(6_000);
  tellVector();
  expect([self.state.dynos.size, resultOf(self, ROTATE)]).toMatchObject([1, { ok: true }]);

  hearOps(self, other, rest.slice(0, 500));
  expect(resultOf(self, ROTATE)).toMatchObject(REFUSED);
  hearOps(self, other, rest.slice(500));
  expect(resultOf(self, ROTATE)).toMatchObject({ ok: true });
});
