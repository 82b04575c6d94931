import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { findAlteredFile } from '../../../agent/dynos/runtimes/docker/images/altered-file.ts';
import { tarOf, type ImageFiles } from '../../helpers/images.ts';

const link = (linkname: string) => ({ type: 'link', linkname }) as const;
const symlink = (linkname: string) => ({ type: 'symlink', linkname }) as const;

test.for<[string, ImageFiles[], ImageFiles, string | null]>([
  ['an empty file', [{ 'bin/a': 'one' }], { 'bin/a': '' }, '/bin/a'],
  ['other content of the same length', [{ a: 'one' }], { a: 'two' }, '/a'],
  ['a missing file', [{ a: 'one', b: 'two' }], { a: 'one' }, '/b'],
  ["a lower layer's content", [{ a: 'old' }, { a: 'new' }], { a: 'old' }, '/a'],
  ['a replaced file', [{ a: 'old' }, { a: 'new' }], { a: 'new' }, null],
  ['a deleted file', [{ a: 'one' }, { '.wh.a': '' }], {}, null],
  ['a deleted folder', [{ 'x/y/a': 'one' }, { '.wh.x': '' }], {}, null],
  ['an emptied folder', [{ 'x/a': 'one' }, { 'x/.wh..wh..opq': '', 'x/b': 'two' }], { 'x/b': 'two' }, null],
  ['a file lost from an emptied folder', [{}, { 'x/.wh..wh..opq': '', 'x/b': 'two' }], {}, '/x/b'],
  ['a folder that became a file', [{ 'x/a': 'one' }, { x: 'two' }], { x: 'two' }, null],
  ['hard links in another order', [{ a: 'one', b: link('a') }], { a: link('b'), b: 'one' }, null],
  ['a file behind a link', [{ 'lib/a': 'one' }], { 'usr/lib/a': 'one', lib: symlink('usr/lib') }, null],
  ["the Engine's own files", [{ 'etc/hosts': 'one', 'dev/x': 'two' }], { 'etc/hosts': '' }, null],
])('with %s, the altered file is as expected', async ([, layers, unpacked, expected]) => {
  const tars = await Promise.all(layers.map(tarOf));
  const found = await findAlteredFile(
    tars.map((tar) => () => Readable.from([tar])),
    async () => Readable.from([await tarOf(unpacked)]),
    new AbortController().signal,
  );
  expect(found).toBe(expected);
});
