import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { parseSlugignore } from '../../../src/deploys/builds/slugignore.ts';

test.each([
  ['*.psd', 'art/logo.psd', false, true],
  ['*.psd', 'art/logo.psd.txt', false, false],
  ['/test', 'test', true, true],
  ['/test', 'lib/test', true, false],
  ['docs/', 'docs', true, true],
  ['docs/', 'docs', false, false],
  ['a/b', 'a/b', false, true],
  ['a/b', 'x/a/b', false, false],
  ['**/tmp', 'x/y/tmp', true, true],
  ['logs/**', 'logs/a/b', false, true],
  ['logs/**', 'logs', true, false],
  ['file[0-9].txt', 'file7.txt', false, true],
  ['file[!0-9].txt', 'file7.txt', false, false],
  ['!keep', 'keep', false, false],
  ['# comment', '# comment', false, false],
  ['a.c', 'abc', false, false],
  // On its own, `ignore` treats the following differently.
  ['*.psd', 'logo.PSD', false, false],
  ['*.log\n!keep.log', 'keep.log', false, true],
  ['  a\t\rb', 'a', false, true],
  ['docs//', 'x/docs', true, true],
  ['docs**/*.md', 'docs/a/b.md', false, true],
  ['docs**/*.md', 'docs.md', false, true],
  ['a/***/b', 'a/b', false, false],
  ['a[', 'a[', false, true],
  ['a\\', 'a\\', false, true],
  ['[user-id].js', '[user-id].js', false, true],
  ['[user-id].js', 'u.js', false, false],
  ['[[:alpha:]]', 'a', false, false],
  [String.raw`[\a]`, '\\', false, true],
  ['[!]', 'a', false, true],
  // Unusual names and escapes.
  ['*', '...', false, true],
  ['a', '__proto__', false, false],
  ['a?b', 'a\nb', false, true],
  [String.raw`\!a`, '!a', false, true],
  [String.raw`\#a`, '#a', false, true],
  // As in git, brackets never match a slash.
  ['a[!x]b', 'a/b', false, false],
])('pattern %j, path %j, folder %s: ignored is %s', (pattern, path, isFolder, expected) => {
  expect(parseSlugignore(pattern)(path, isFolder)).toBe(expected);
});

test('never throws on a pattern', () => {
  fc.assert(
    fc.property(
      fc.string(),
      fc.string(),
      (text, path) => typeof parseSlugignore(text)(path, false) === 'boolean',
    ),
  );
});
