import { expect, test } from 'vitest';
import { planMounts, type MountRecord } from '../../../src/deploys/builds/cache-mounts.ts';

const source = (content: string) => new Map([[content, 'main.c']]);

test('cache mounts last until a file returns to any earlier content', () => {
  let last: MountRecord | null = null;
  const used = ['a', 'b', 'c', 'c', 'a', 'a', 'd', 'b'].map((content, now): string => {
    last = { ...planMounts(last, source(content), now, `${now}`).record, endedMs: now };
    return last.namespace;
  });
  expect(used.join('')).toBe('00004447');
});

test('a build does not get the mounts of an interrupted build, or of one with a later clock', () => {
  const { record } = planMounts(null, source('a'), 0, 'old');
  const used = [record, { ...record, endedMs: 9 }, { ...record, endedMs: 1 }].map(
    (last) => planMounts(last, source('a'), 5, 'new').record.namespace,
  );
  expect(used).toEqual(['new', 'new', 'old']);
});
