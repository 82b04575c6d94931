// @module-tag docker
import { statfs } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pino } from 'pino';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { KeptHelper } from '../../agent/dynos/runtimes/docker/kept-helper.ts';
import { NetworkHolders } from '../../agent/dynos/runtimes/docker/networks/network-holders.ts';
import { connectEngine, type Engine } from '../../agent/lib/docker/engine.ts';
import { engineDisk } from '../../agent/lib/docker/engine-disk.ts';
import { splitName } from '../../agent/lib/docker/stack-engine.ts';
import { Toolbox } from '../../agent/lib/docker/toolbox.ts';
import { run } from '../../outside/run.ts';
import { DEFAULT_STACK } from '../../src/stacks.ts';
import { eventually } from '../helpers/eventually.ts';
import { tempDir } from '../helpers/temp-dir.ts';
import { OwnEngine } from './own-engine.ts';
import { TINY_STACK } from './tiny-stack.ts';

const LIMIT = { timeout: 180_000 };
const STACK = DEFAULT_STACK.image;
const parts = new AsyncDisposableStack();
let own: OwnEngine;
let engine: Engine;
let toolbox: Toolbox;

beforeAll(async () => {
  const dir = join(parts.use(await tempDir('kith-toolbox-')).path, 'engine');
  own = parts.use(await OwnEngine.start(dir));
  engine = await connectEngine(own.host);
  const files = TINY_STACK.replace('grep sed', 'grep sed chmod cp find ip ldd ln md5sum stat');
  const copy = 'docker run --rm --network none "$1" sh -c "$2" | docker -H "$3" import - "$1"';
  await run('sh', ['-c', copy, 'sh', STACK, files, own.host], { withinMs: LIMIT.timeout });
  toolbox = new Toolbox(engine, STACK);
  await toolbox.ensure();
}, LIMIT.timeout);
afterAll(() => parts.disposeAsync(), LIMIT.timeout);

const idOf = async (image: string): Promise<string> => (await engine.getImage(image).inspect()).Id;
const imageOf = async (id: string): Promise<string> => (await engine.getContainer(id).inspect()).Image;

function holdersOn(image: Pick<Toolbox, 'name' | 'mend'>): NetworkHolders {
  return new NetworkHolders({
    engine,
    toolbox: image,
    peer: 'test',
    network: { name: 'none' } as never,
    // Only the test fills the pool.
    chores: { keep: () => ({ wake: () => {} }) } as never,
    log: pino({ level: 'silent' }),
  });
}

async function removeContainers(): Promise<void> {
  for (const { Id } of await engine.listContainers({ all: true }))
    await engine.getContainer(Id).remove({ force: true });
}

async function patchStack(): Promise<void> {
  const blank = await engine.createContainer({ Image: STACK, Cmd: ['true'] });
  await blank.commit({ ...splitName(STACK), changes: ['ENV PATCHED=yes'] });
  await blank.remove();
}

test('a patch leaves the image of helpers as it is, and no holder runs on a stack', LIMIT, async () => {
  const [before, holder] = [await idOf(toolbox.name), await holdersOn(toolbox).take()];
  expect(before).not.toBe(await idOf(STACK));
  await patchStack();
  await toolbox.collect();
  expect([await toolbox.mend(), await idOf(toolbox.name), await imageOf(holder.id)]).toEqual([
    false,
    before,
    before,
  ]);
  await removeContainers();
});

test("an older agent's spare holder is replaced, and one in use stays", LIMIT, async () => {
  const [older, holders] = [holdersOn({ name: STACK, mend: async () => false }), holdersOn(toolbox)];
  const [inUse, spare] = [await older.take(), await older.take()];
  holders.adopt(spare);
  await holders.collect();
  expect((await engine.listContainers({ all: true })).map(({ Id }) => Id)).toEqual([inUse.id]);

  holders.adopt(await older.take());
  expect(await imageOf((await holders.take()).id)).toBe(await idOf(toolbox.name));
  await removeContainers();
});

test("a helper measures Docker's disk for an agent that cannot see it", LIMIT, async () => {
  const { blocks, bsize } = await statfs(tmpdir());
  expect(await engineDisk(own.host)).toMatchObject({ blocks, bsize });
  await eventually(async () => (await engine.listContainers({ all: true })).length === 0);
});

test('a removed image is made again for the next helper', LIMIT, async () => {
  await engine.getImage(toolbox.name).remove();
  const script = 'while read -r _; do ip -o link | grep -o lo:; echo end; done';
  const helper = new KeptHelper(
    { helper: { engine, image: toolbox.name, peer: 'test', toolbox }, closing: new AbortController().signal },
    ({ image }) => ({ Image: image, Entrypoint: ['/bin/bash', '-c', script] }),
  );
  expect(await helper.ask(30_000, 'a request', '')).toBe('lo:\n');
  helper.stop();
  await eventually(async () => (await engine.listContainers({ all: true })).length === 0);
});

test('all holders that miss the image at once start after it is made again', LIMIT, async () => {
  await engine.getImage(toolbox.name).remove();
  const holders = holdersOn(toolbox);
  const taken = await Promise.all([holders.take(), holders.take(), holders.take()]);
  expect(new Set(taken.map(({ id }) => id)).size).toBe(3);
  await removeContainers();
});

test.for(['sleep', 'sh', 'md5sum', 'perl'])(
  'an image whose %s is empty is made again',
  LIMIT,
  async (program) => {
    const damaged = await engine.getImage(toolbox.name).inspect();
    const path = `${(damaged.GraphDriver.Data as Record<string, string>)['UpperDir']}/usr/bin/${program}`;
    await run('nsenter', [...own.namespace(), 'truncate', '--no-create', '--size=0', path], {
      withinMs: LIMIT.timeout,
    });

    expect([await toolbox.mend(), await toolbox.mend()]).toEqual([true, false]);
    expect(await idOf(toolbox.name)).not.toBe(await idOf(STACK));
    await toolbox.collect();
    await expect(idOf(damaged.Id)).rejects.toThrow(/no such image/i);
  },
);

test('helpers run on a custom stack that lacks the tools to cut it', LIMIT, async () => {
  const custom = new Toolbox(engine, own.image);
  await custom.ensure();
  expect(await imageOf((await holdersOn(custom).take()).id)).toBe(await idOf(own.image));
});
