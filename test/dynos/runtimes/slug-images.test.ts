import { pino } from 'pino';
import { expect, test } from 'vitest';
import { SlugImages } from '../../../agent/dynos/runtimes/docker/images/slug-images.ts';
import type { SlugFiles } from '../../../src/interfaces/slug-files.ts';

const slug = { id: 'blog', layers: [] } as unknown as SlugFiles;

/** Prepares the slug and then replaces the stack, in an Engine that has every image except the pruned ones. */
async function afterNewStack() {
  let stack = 'old';
  const pruned = new Set<string>();
  const getImage = (name: string) => ({
    inspect: async () => {
      if (pruned.has(name)) throw Object.assign(new Error('No such image'), { statusCode: 404 });
      return { Id: name === 'stack' ? stack : name, Config: {} };
    },
  });
  const closing = new AbortController().signal;
  const images = new SlugImages({
    engine: { getImage },
    peer: 'self',
    stackImage: 'stack',
    closing,
    dir: '/no/such/folder',
    log: pino({ level: 'silent' }),
  } as never);
  const old = await images.prepare(slug);
  stack = 'new';
  return { images, old, pruned };
}

test('a dyno starts from its prepared image, and only the next preparation takes a new stack', async () => {
  const { images, old } = await afterNewStack();
  expect(await images.prepared(slug)).toBe(old);
  const next = await images.prepare(slug);
  expect(next).not.toBe(old);
  expect(await images.prepared(slug)).toBe(next);
});

test('a dyno gets a new image if the prepared one was pruned', async () => {
  const { images, old, pruned } = await afterNewStack();
  pruned.add(old);
  expect(await images.prepared(slug)).toBe(await images.prepare(slug));
});
