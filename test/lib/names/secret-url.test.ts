import { expect, test } from 'vitest';
import { hideUrlSecrets, openUrl, sealUrl, sealUrls, shownUrl } from '../../../src/lib/names/secret-url.ts';

const seal = (secret: string): Uint8Array => Buffer.from(secret).map((byte) => byte ^ 0xff);
const open = (sealed: Uint8Array): string => Buffer.from(sealed.map((byte) => byte ^ 0xff)).toString();

test('hides user, password and query of a URL, and nothing else', () => {
  expect(shownUrl('https://me:pw@example.com:8443/a.git#v2')).toBe(
    'https://xxxxx:xxxxx@example.com:8443/a.git#v2',
  );
  expect(shownUrl('https://ghp_token@github.com/a/b')).toBe('https://xxxxx:xxxxx@github.com/a/b');
  expect(shownUrl('https://example.com/a.tgz?signature=1')).toBe('https://example.com/a.tgz?xxxxx');
  for (const text of ['nodejs', '/opt/pack', 'git@example.com:a.git', 'ssh://git@example.com/a', 'file:///a'])
    expect(shownUrl(text)).toBe(text);
});

test('hides all credentials when the password makes the URL invalid', () => {
  expect(shownUrl('https://me:p/w@example.com/a.git')).toBe('https://xxxxx:xxxxx@example.com/a.git');
});

test('hides the secrets of URLs in running text', () => {
  expect(hideUrlSecrets('fatal: unable to access "https://me:pw@example.com/a/": error')).toBe(
    'fatal: unable to access "https://xxxxx:xxxxx@example.com/a/": error',
  );
});

// A pattern that backtracks would need many minutes for this.
test('finds a URL after a word with a million dots', () => {
  const word = 'a.'.repeat(1_000_000);
  expect(hideUrlSecrets(`${word} https://a.test/?key`).slice(word.length)).toBe(' https://a.test/?xxxxx');
});

test('a sealed URL hides its secrets, displays like the original, and unseals to it', () => {
  for (const url of [
    'https://me:pw@example.com/a.git#v2',
    'https://example.com/a.tgz?signature=1&x=2',
    'https://token@example.com/a.tgz?signature=1#x',
  ]) {
    const sealed = sealUrl(url, seal);
    expect(sealed).not.toMatch(/pw|token|signature/);
    expect(shownUrl(sealed)).toBe(shownUrl(url));
    expect(openUrl(sealed, open)).toBe(url);
  }
  expect(sealUrl('https://example.com/a.git', seal)).toBe('https://example.com/a.git');
  expect(openUrl('https://me:pw@example.com/old.git', open)).toBe('https://me:pw@example.com/old.git');
});

test('keeps the secrets when a list of masked URLs is sent back', () => {
  const urls = ['https://a:1@example.com/x', 'https://b:2@example.com/x', 'nodejs'];
  const known = sealUrls(urls, [], seal);
  const again = sealUrls(['go', ...known.map(shownUrl)], known, seal);
  expect(again.map((url) => openUrl(url, open))).toEqual(['go', ...urls]);
  expect(sealUrls(known, known, seal)).toEqual(known);
});

test('rejects a masked URL that matches no known URL', () => {
  expect(() => sealUrls(['https://xxxxx:xxxxx@example.com/new'], [], seal)).toThrow(
    /contains a placeholder instead of its secret/,
  );
});
