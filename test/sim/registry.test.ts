import { expect, test } from 'vitest';
import type { AppId, BlobId, ProcessType } from '../../src/ids.ts';
import type { Command } from '../../src/ledger/command.ts';
import { wantedSlots } from '../../src/dynos/placement/wanted.ts';
import { Stage } from './stage.ts';

const WEB = 'web' as ProcessType;
const blob = (digit: string) => ({ id: digit.repeat(64) as BlobId, bytes: 1 });

function tag(app: AppId, name: string, digit: string): Command {
  return { type: 'registry.tag', app, process: WEB, tag: name, image: { manifest: blob(digit), blobs: [] } };
}

function release(app: AppId, type: string, digit: string): Command {
  const to = { image: { ...blob(digit), arch: 'x64', layers: [] }, command: '[]' };
  return { type: 'registry.release', app, changes: [{ type: type as ProcessType, to }] };
}

test('simultaneous releases of different types on different peers both take effect', () => {
  const stage = new Stage(3);
  const app = stage.create(stage.peer(0), 'blog');
  stage.run(5_000);
  stage.ask(stage.peer(1), release(app, 'web', 'a'));
  stage.ask(stage.peer(2), release(app, 'worker', 'b'));
  stage.run(5_000);
  stage.do(stage.peer(0), { type: 'formation.scale', app, updates: [{ type: 'worker', quantity: 1 }] });
  expect(wantedSlots(stage.peer(0).state.fold.view).map(({ slug }) => slug[0])).toEqual(['a', 'b']);
});

test('peers agree on tags that were pushed on both sides of a split', () => {
  const stage = new Stage(3);
  const [left, right] = [stage.peer(0), stage.peer(1)];
  const app = stage.create(left, 'blog');
  stage.run(5_000);
  stage.split([left]);
  for (const name of ['latest', 'left']) stage.do(left, tag(app, name, 'a'));
  for (const name of ['latest', 'right']) stage.do(right, tag(app, name, 'b'));
  stage.heal();
  stage.until(
    'the tags spread',
    () => [left, right].every((peer) => stage.app(peer, app).imageTags.size === 3),
    120_000,
  );
  expect(stage.app(left, app).imageTags).toEqual(stage.app(right, app).imageTags);
});
