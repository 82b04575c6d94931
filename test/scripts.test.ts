/* Programs in other languages live in files, where editors and ShellCheck can read them. */
import { spawnSync } from 'node:child_process';
import { globSync, lstatSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parseSync, Visitor } from 'rolldown/utils';
import { expect, test } from 'vitest';
import { readScript } from '../outside/read-script.ts';
import { tempDir } from './helpers/temp-dir.ts';

const ROOT = join(import.meta.dirname, '..');

/** These are older than the check. Take a file off the list once it passes, and add none. */
const UNCHECKED = [
  'buildpacks/{apt,deno,go,gradle,java,jvm,php,python,ruby,static}/bin/compile',
  'buildpacks/{deno,nodejs,static}/bin/layers',
  'buildpacks/{php,ruby}/bin/check',
  'buildpacks/apt/lib/{environment,packages}.sh',
  'buildpacks/go/lib/{private,toolchain}.sh',
  'buildpacks/gradle/lib/build-jdks.sh',
  'buildpacks/java/lib/maven.sh',
  'buildpacks/lib/{apt,deno,node,output,python}.sh',
  'buildpacks/lib/java/{compile,jdk,layers,profile}.sh',
  'buildpacks/nodejs/lib/{managers,web,workspace}.sh',
  'buildpacks/php/{lib/manifest.sh,server/serve}',
  'cli/kith',
  'scripts/{prepare.sh,stack}',
  'services/backups/{postgresql,rollback}',
  // Any edit of these gives the database servers a new version.
  'services/{postgresql,redis}/**',
  'test/apps/{gradle,maven,rails,ruby}/prepare.sh',
  'test/deploys/dokku/bin/dokku',
];

/** Signs of shell, Perl, awk, JavaScript and Python. Queries, pages and settings may stay in strings. */
const PROGRAM = [
  /^\s*(#!\/|(set -\w+|exec|exit|cd|echo|export|trap|mkdir|rm) )|; (do|then)\b|"\$[\d@(A-Z]|>\/dev\/null/m,
  /^\s*(my [$@%(]|sub \w+ \{)|\{ *print\b/m,
  /^\s*(import|const|def) |\brequire\(|\) => /m,
];

function read(file: string): string {
  return readFileSync(join(ROOT, file), 'utf8');
}

function isShell(file: string): boolean {
  if (/[^/]\.\w+$/.test(file)) return file.endsWith('.sh');
  return lstatSync(join(ROOT, file)).isFile() && /^(#!.*\b(ba)?sh\b|# shellcheck )/.test(read(file));
}

function hasProgram(source: string): boolean {
  // Parsing is slow, and few files have a template that spans lines.
  if (source.split('\n').every((line) => line.split('`').length % 2 === 1)) return false;
  const texts: string[] = [];
  new Visitor({
    TemplateLiteral: ({ quasis }) => void texts.push(quasis.map(({ value }) => value.raw).join('X')),
  }).visit(parseSync('source.ts', source).program);
  return texts.some((text) => text.trim().includes('\n') && PROGRAM.some((sign) => sign.test(text)));
}

test('shell files pass ShellCheck', { tags: ['shellcheck'] }, () => {
  const unchecked = new Set(globSync(UNCHECKED, { cwd: ROOT }));
  const files = globSync('{.ci,agent,buildpacks,cli,outside,scripts,services,test}/**', {
    cwd: ROOT,
    exclude: (name) => name.endsWith('node_modules'),
  }).filter((file) => !unchecked.has(file) && isShell(file));
  expect(files).toEqual(expect.arrayContaining(['.ci/run', 'agent/deploys/git/push-hook.sh']));
  const { stdout, stderr, status } = spawnSync('shellcheck', ['--format=gcc', ...files], {
    cwd: ROOT,
    encoding: 'utf8',
  });
  expect(stdout + stderr).toBe('');
  expect(status).toBe(0);
});

test('no string holds a program of several lines', () => {
  expect(hasProgram('const SCRIPT = `\ncd ${folder}\nls`;')).toBe(true);
  const sources = globSync('{agent,cli,outside,scripts,src}/**/*.ts', { cwd: ROOT });
  const wrong = sources.filter((file) => hasProgram(read(file)));
  expect(wrong, 'Move the program into a file, and load it with readScript').toEqual([]);
});

test('a script gets its constants and the files that it sources, and loses its comments', async () => {
  await using dir = await tempDir();
  writeFileSync(join(dir.path, 'a.sh'), '# Why.\n. ./b.sh\necho "$@" $#\n');
  writeFileSync(join(dir.path, 'b.sh'), '  # Why.\necho $$ @WORD@\n');
  expect(readScript(dir.path, 'a.sh', { WORD: '$$' })).toBe('echo $$ $$\necho "$@" $#\n');
  expect(() => readScript(dir.path, 'a.sh')).toThrow('needs the constant WORD');
});
