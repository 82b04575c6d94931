// @module-tag docker
import { randomUUID } from 'node:crypto';
import { pino } from 'pino';
import { expect, test, vi } from 'vitest';
import { KeptHelper } from '../../agent/dynos/runtimes/docker/kept-helper.ts';
import { NetworkHolders } from '../../agent/dynos/runtimes/docker/networks/network-holders.ts';
import { removeOutdatedHelpers } from '../../agent/dynos/runtimes/docker/outdated-helpers.ts';
import { connectEngine, unlessGone } from '../../agent/lib/docker/engine.ts';
import { splitName } from '../../agent/lib/docker/stack-engine.ts';
import { DEFAULT_STACK } from '../../src/stacks.ts';

test('a kept helper moves to a new image, and lets the old one go', { timeout: 120_000 }, async () => {
  await using parts = new AsyncDisposableStack();
  const [engine, image] = [await connectEngine(), `kith-test/helpers:${randomUUID()}`];
  const blank = await engine.createContainer({ Image: DEFAULT_STACK.image, Cmd: ['true'] });
  parts.defer(() => blank.remove());
  const patch = (n: number): Promise<{ Id: string }> =>
    blank.commit({ ...splitName(image), changes: [`ENV PATCH=${n}`] });
  const old = await patch(1);
  parts.defer(() => engine.getImage(image).remove({ force: true }));
  const helper = new KeptHelper(
    { helper: { engine, image, peer: 'test' }, closing: new AbortController().signal },
    () => ({
      Image: image,
      Entrypoint: ['/bin/sh', '-c', 'while read -r _; do echo $PATCH $((asked += 1)); echo end; done'],
    }),
  );
  parts.defer(() => helper.stop());
  const spares = { has: () => false, renew: vi.fn() };
  const collectAndAsk = async (): Promise<string> => {
    await removeOutdatedHelpers({ engine, stackImage: image }, spares);
    return (await helper.ask(30_000, 'a request', '')).trim();
  };

  expect([await collectAndAsk(), await collectAndAsk()]).toEqual(['1 1', '1 2']);
  await patch(2);
  expect(await collectAndAsk()).toBe('2 1');
  await engine.getImage(old.Id).remove();
});

test('a dyno gets no spare network holder from a replaced image', { timeout: 120_000 }, async () => {
  await using parts = new AsyncDisposableStack();
  const [engine, stackImage] = [await connectEngine(), `kith-test/helpers:${randomUUID()}`];
  const blank = await engine.createContainer({ Image: DEFAULT_STACK.image, Cmd: ['true'] });
  parts.defer(() => blank.remove());
  const patch = (n: number): Promise<{ Id: string }> =>
    blank.commit({ ...splitName(stackImage), changes: [`ENV PATCH=${n}`] });
  const old = await patch(1);
  parts.defer(() => engine.getImage(stackImage).remove({ force: true }));
  const holders = new NetworkHolders({
    engine,
    stackImage,
    peer: 'test',
    network: { name: 'none' } as never,
    // Only the test fills the pool.
    chores: { keep: () => ({ wake: () => {} }) } as never,
    log: pino({ level: 'silent' }),
  });
  const takeAndReturn = async (): Promise<string> => {
    const holder = await holders.take();
    parts.defer(() => unlessGone(engine.getContainer(holder.id).remove({ force: true })));
    holders.adopt(holder);
    return holder.id;
  };

  const first = await takeAndReturn();
  expect(await takeAndReturn()).toBe(first);
  await patch(2);
  expect(await takeAndReturn()).not.toBe(first);
  await engine.getImage(old.Id).remove();
});
