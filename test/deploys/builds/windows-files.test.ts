import { execFileSync } from 'node:child_process';
import { readdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { pruneSource, readAppFile } from '../../../agent/deploys/builds/app-tree.ts';
import { cleanFiles } from '../../../agent/deploys/builds/clean-files.ts';
import { readConfig } from '../../../agent/boot/config/config.ts';
import { parseProcfile } from '../../../src/deploys/builds/procfile.ts';
import { decodeText } from '../../../src/lib/text/decode-text.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { parseEnvFile } from '../../../cli/lib/deploys/env-file.ts';

test('reads files saved by Windows editors and shells', async () => {
  await using dir = await tempDir();
  const procfile = '\uFEFFweb: node sérver.js\r\n';
  const config = '\uFEFF{ "name": "attic" }\r\n';
  for (const encoding of ['utf8', 'utf16le'] as const) {
    await writeFile(join(dir.path, 'Procfile'), Buffer.from(procfile, encoding));
    expect(parseProcfile((await readAppFile(dir.path, 'Procfile')) ?? '')).toEqual({ web: 'node sérver.js' });
  }
  await writeFile(join(dir.path, 'config.json'), config);
  expect(readConfig(['--data', dir.path], {}).name).toBe('attic');
});

test('normalizes Windows file names and converts the files to UTF-8', async () => {
  await using dir = await tempDir();
  const write = (name: string, text: string, encoding: BufferEncoding = 'utf8') =>
    writeFile(join(dir.path, name), Buffer.from(text, encoding));
  await write('PROCFILE.txt', '\uFEFFweb: x\r\n', 'utf16le');
  await write('Requirements.txt', '\uFEFFflask\r\n', 'utf16le');
  await write('runtime.txt', 'python-3.12\r\n');
  await write('app.json', '{}');
  await write('APP.JSON', 'not read');
  await write(
    'package.json',
    Buffer.from('{"description":"caf\xe9"}', 'latin1').toString('latin1'),
    'latin1',
  );
  await symlink('/etc/hostname', join(dir.path, 'gemfile'));
  const lines: string[] = [];
  await cleanFiles(dir.path, (line) => lines.push(line.trim()));
  expect(lines).toEqual([
    'Reading "PROCFILE.txt" as Procfile',
    'Reading "Requirements.txt" as requirements.txt',
    '!     "gemfile" does not count as Gemfile. If it should, rename it.',
  ]);
  const read = (name: string) => readFile(join(dir.path, name), 'latin1');
  expect(await read('Procfile')).toBe('web: x\n');
  expect(await read('requirements.txt')).toBe('flask\r\n');
  expect(await read('runtime.txt')).toBe('python-3.12\n');
  expect(await read('app.json')).toBe('{}');
  expect(await read('package.json')).toBe('{"description":"caf\xe9"}');
  expect(await readdir(dir.path)).not.toContain('Gemfile');
});

test('names the cause for UTF-16 without its mark', async () => {
  await using dir = await tempDir();
  const unmarked = (text: string) => Buffer.from(text, 'utf16le');
  await writeFile(join(dir.path, '.slugignore'), unmarked('secret.txt\r\n'));
  await writeFile(join(dir.path, 'requirements.txt'), unmarked('flask\r\n'));
  const lines: string[] = [];
  await cleanFiles(dir.path, (line) => lines.push(line));
  expect(lines).toContainEqual(expect.stringMatching(/requirements\.txt: .* in UTF-8/));
  await expect(pruneSource(dir.path)).rejects.toThrow(/\.slugignore: .* in UTF-8/);
  expect(() => parseProcfile(decodeText(unmarked('web: x')))).toThrow('in UTF-8');
  expect(() => parseEnvFile(decodeText(unmarked('A=b')), '.env')).toThrow('in UTF-8');
});

test('rejects a legacy code page in Procfile commands but not in comments', () => {
  const latin1 = (text: string) => decodeText(Buffer.from(text, 'latin1'));
  expect(parseProcfile(latin1('# caf\xe9\nweb: x'))).toEqual({ web: 'x' });
  expect(() => parseProcfile(latin1('\nweb: ./caf\xe9'))).toThrow('line 2 of the Procfile');
  expect(decodeText(Buffer.from('\uFEFFweb: é', 'utf16le').swap16())).toBe('web: é');
});

test.each([
  ['another letter case', 'System.properties', 'java.runtime.version=17'],
  ['an added .txt', 'system.properties.txt', 'java.runtime.version=17'],
  ['pasted characters', 'system.properties', '\u200Bjava.runtime.version\u00A0=\u00A0“17”'],
  ['UTF-16', 'system.properties', Buffer.from('\uFEFFjava.runtime.version=17', 'utf16le')],
  ['UTF-16 in the pom', 'pom.xml', Buffer.from('\uFEFF<java.version>17</java.version>', 'utf16le')],
  ['old Mac line endings', 'system.properties', '# Java\rjava.runtime.version=17\r'],
  ['a million lines', 'system.properties', `${'a=b\n'.repeat(1_000_000)}java.runtime.version=17`],
])('reads the Java version despite %s', async (_, name, text) => {
  await using dir = await tempDir();
  await writeFile(join(dir.path, name), text);
  await cleanFiles(dir.path, () => {});
  // The app may keep secrets under that name, and a copy would escape its ignore files.
  expect(await readdir(dir.path)).toEqual([name]);
  const script = join(import.meta.dirname, '../../../buildpacks/lib/java/versions.cjs');
  const said = execFileSync(process.execPath, [
    '--max-old-space-size=128',
    script,
    'maven',
    dir.path,
    dir.path,
  ]);
  expect(String(said)).toMatch(/^17\n/);
});

test('mends pasted text whose meaning is clear, and warns of what it leaves', async () => {
  await using dir = await tempDir();
  const files = {
    '.tool-versions': '```text\r\nruby\u00A03.3.1\u200B\r\n```\r\n',
    'Dockerfile.txt': 'FROM nginx',
    'heroku.yml': 'run:\n\u00A0 web: x',
    'package.json': '{"description": "a \\"b\u00A0c\\""}',
    '.slugignore': '#'.repeat(2 * 1024 ** 2),
  };
  for (const [name, text] of Object.entries(files)) await writeFile(join(dir.path, name), text);
  const lines: string[] = [];
  await cleanFiles(dir.path, (line) => lines.push(line));
  expect(await readAppFile(dir.path, '.tool-versions')).toBe('ruby 3.3.1\r\n');
  expect(lines).toEqual([
    expect.stringContaining('"Dockerfile.txt" does not count as Dockerfile'),
    expect.stringContaining('heroku.yml: Line 2 has a no-break space'),
    expect.stringContaining('.slugignore is larger than the limit of 1 MiB'),
  ]);
});
