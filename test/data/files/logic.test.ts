import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { rawPathShape } from '../../../src/api/endpoints/files.ts';
import { FolderPage, PAGE_ENTRIES } from '../../../src/api/files/folder-page.ts';
import { decodeRaw, encodeRaw, rawOf } from '../../../src/api/files/raw-path.ts';
import { openText, saveText } from '../../../src/lib/text/editable-text.ts';

const SEEDED = { seed: 46 };

function edit(bytes: Uint8Array, change: (text: string) => string): Buffer | null {
  const opened = openText(bytes);
  const saved = opened && saveText(opened, change(opened.text));
  return saved && Buffer.from(saved);
}

test('any name survives a URL', () => {
  const names = fc.uint8Array().map((bytes) => Buffer.from(bytes).toString('latin1'));
  fc.assert(
    fc.property(names, (raw) => decodeRaw(new URL(`http://a/?${encodeRaw(raw)}`).search.slice(1)) === raw),
    SEEDED,
  );
});

test.each(['..', 'a/../..', 'a\0', '\u012e\u012e', '/'])('rejects the path %j', (path) => {
  expect(rawPathShape.safeParse(path).success).toBe(false);
});

test.each([0, 200, 201, 400, 1_001])(
  'the pages of %i entries have each once, with folders first',
  (count) => {
    const sorted = Array.from(
      { length: count },
      (_, at) => ({ name: `${at < 9 ? 'z' : 'a'}${1_000 + at}`, type: at < 9 ? 'folder' : 'file' }) as const,
    );
    const [shuffled = []] = fc.sample(fc.shuffledSubarray(sorted, { minLength: count }), {
      ...SEEDED,
      numRuns: 1,
    });
    const seen: string[] = [];
    for (let after: string | null = ''; after !== null;) {
      const page: FolderPage = new FolderPage({ after, search: '' });
      for (const entry of shuffled) page.add(entry);
      const { entries, total, next } = page.resource();
      expect([entries.length, total]).toEqual([Math.min(PAGE_ENTRIES, count - seen.length), count]);
      seen.push(...entries.map(({ name }) => name));
      after = next;
    }
    expect(seen).toEqual(sorted.map(({ name }) => name));
  },
);

test('a search ignores case, and a listing survives an impossible date', () => {
  const page = new FolderPage({ after: '', search: rawOf('ä') });
  for (const name of ['Ärger', 'other']) page.add({ name: rawOf(name), type: 'file', modifiedAt: 1e20 });
  expect(page.resource().entries).toMatchObject([{ name: 'Ärger', modified_at: null }]);
});

test('saving an unchanged text changes no byte', () => {
  const pieces = fc.array(fc.constantFrom('0d', '0a', '61', '80', 'c3a4', 'efbbbf', 'fffe', 'feff'));
  const files = pieces.map((hex) => Buffer.from(hex.join(''), 'hex'));
  fc.assert(
    fc.property(files, (bytes) => edit(bytes, (text) => text)?.equals(bytes) === true),
    { ...SEEDED, numRuns: 2_000 },
  );
});

test.each([
  ['utf8', '\uFEFF'],
  ['utf16le', '\uFEFF'],
  ['latin1', ''],
] as const)('an edit keeps %s and mixed line endings', (encoding, mark) => {
  const saved = edit(Buffer.from(`${mark}ä\r\nb\nc`, encoding), (text) => text.replace('b', 'ö\nb'));
  expect(saved?.toString(encoding)).toBe(`${mark}ä\r\nö\r\nb\nc`);
});

test('refuses binary files, and characters that the encoding lacks', () => {
  expect(openText(Buffer.from('a\0'))).toBeNull();
  expect(edit(Buffer.from('ä', 'latin1'), () => '€')).toBeNull();
});
