import { existsSync, globSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { findCommand } from '../cli/commands.ts';
import { CLI_SETTINGS } from '../cli/lib/line/settings.ts';
import { APP_FLAGS, AT_SITE_FLAGS, GLOBAL_FLAGS } from '../cli/lib/line/specs.ts';
import { commandsPage, settingsPage } from '../scripts/cli-doc.ts';
import { upgradesPage } from '../scripts/upgrades-doc.ts';
import { OP_BODIES } from '../src/ledger/areas.ts';
import { PROBLEM_PAGES } from '../src/monitoring/problems/problem-pages.ts';
import { brokenLinks, isBroken, namedPages } from './helpers/manual.ts';

const root = resolve(import.meta.dirname, '..');
const pages = globSync(['*.md', 'docs/**/*.md', 'samples/**/*.md'], { cwd: root }).filter(
  (page) => !page.includes('node_modules'),
);

function read(page: string): string {
  return readFileSync(join(root, page), 'utf8');
}

/** Text without code. */
function prose(text: string): string {
  return text.replace(/^```[\s\S]*?^```/gm, '').replace(/`[^`\n]*`/g, (code) => ' '.repeat(code.length));
}

test('docs/reference/commands.md is what scripts/cli-doc.ts writes', async () => {
  expect(read('docs/reference/commands.md')).toBe(await commandsPage());
});

test('no table has a bare | in code, which would cut off the rest of the row', () => {
  const rows = pages.flatMap((page) => read(page).match(/^ *\| .*/gm) ?? []);
  expect(rows.flatMap((row) => row.match(/`[^`]*`/g) ?? []).filter((code) => /[^\\]\|/.test(code))).toEqual(
    [],
  );
});

test('docs/reference/settings.md has the tables that scripts/cli-doc.ts writes', async () => {
  expect(read('docs/reference/settings.md')).toBe(await settingsPage());
});

test("the CLI's settings name every shared flag, and every variable of Kith's that it reads", () => {
  const flags = Object.keys({ ...GLOBAL_FLAGS, ...APP_FLAGS, ...AT_SITE_FLAGS });
  expect(new Set(['help', ...CLI_SETTINGS.flatMap(({ flag }) => flag ?? [])])).toEqual(new Set(flags));
  const used = globSync('cli/**/*.ts', { cwd: root }).flatMap(
    (file) => read(file).match(/(?<=env\[')KITH_\w+/g) ?? [],
  );
  const declared = CLI_SETTINGS.map(({ env }) => env).filter((env) => env?.startsWith('KITH_') === true);
  expect(new Set(declared)).toEqual(new Set(used));
});

test('docs/reference/upgrades.md has the steps that scripts/upgrades-doc.ts writes', async () => {
  expect(read('docs/reference/upgrades.md')).toBe(await upgradesPage());
});

test('ARCHITECTURE.md names every folder of the domains', () => {
  const folders = globSync('{src,agent}/{hosts,deploys,dynos,network,data,monitoring,sites}/!(lib)', {
    cwd: root,
  });
  const page = read('ARCHITECTURE.md');
  expect(folders.length).toBeGreaterThan(50);
  expect(folders.filter((folder) => !page.includes(`\`${folder}/`))).toEqual([]);
});

const isInternal = (page: string): boolean => page.startsWith('docs/internals/');

function listedIn(page: string): readonly string[] {
  return [...read(page).matchAll(/^- \[[^\]]+\]\(([^)#]+)\)/gm)].map(([, target = '']) =>
    join(page, '..', target),
  );
}

test('docs/README.md lists every page for users once, and no internals', () => {
  const manual = pages.filter(
    (page) => page.startsWith('docs/') && page !== 'docs/README.md' && !isInternal(page),
  );
  expect(listedIn('docs/README.md').toSorted()).toEqual(manual.toSorted());
});

test('ARCHITECTURE.md lists every page of the internals once', () => {
  expect(listedIn('ARCHITECTURE.md').filter(isInternal).toSorted()).toEqual(
    pages.filter(isInternal).toSorted(),
  );
});

test("only reference pages name Kith's versions and formats", () => {
  const reference = /^docs\/(?:reference\/upgrades|internals\/[\w-]+|reference\/supported)\.md$/;
  // Another program's version follows its name, as in "restic 0.12".
  const version = /\b(?:kith|versions?|before|since|until)\s0\.\d+|\s0\.\d+\.\d+\b(?!\.\d)|\bformats?\s\d/gi;
  const found = pages
    .filter((page) => page.startsWith('docs/') && !reference.test(page))
    .flatMap((page) => [...prose(read(page)).matchAll(version)].map(([text]) => `${page}: ${text}`));
  expect(found, 'Move these to docs/reference/upgrades.md').toEqual([]);
});

test('every command that a page tells people to type exists', () => {
  const wrong = pages.flatMap((page) =>
    [...read(page).matchAll(/(?:^ {4}|^\$ |`|\| )kith ([a-z][a-z:-]*)/gm)]
      .filter(([, name = '']) => findCommand(name) === null)
      .map(([, name]) => `${page}: kith ${name}`),
  );
  expect(wrong).toEqual([]);
});

test('every relative link leads to a file, and to a heading in it', () => {
  expect(brokenLinks(root, pages)).toEqual([]);
});

test('the pages and headings in problem-pages.ts and in messages exist', () => {
  const named = namedPages(root, globSync('{agent,cli,dashboard,src}/**/*.{ts,tsx}', { cwd: root }));
  expect([...Object.values(PROBLEM_PAGES), ...named].filter((page) => isBroken(root, page))).toEqual([]);
});

test('every file and folder that a page or a comment names exists', () => {
  const sources = globSync(['{agent,cli,outside,scripts,src}/**/*.ts'], { cwd: root });
  const named = ['ARCHITECTURE.md', 'docs/internals/formats.md', ...sources].flatMap((file) =>
    [
      ...read(file).matchAll(
        /[`( ]((?:agent|buildpacks|cli|docs|outside|samples|scripts|src|test)\/[\w/.-]*(?:\.ts|\.md|\/(?=`)))/g,
      ),
    ].map(([, path = '']) => ({ file, path })),
  );
  expect(named.length).toBeGreaterThan(100);
  expect(named.filter(({ path }) => !existsSync(join(root, path)))).toEqual([]);
});

test('docs/internals/formats.md lists every kind of op', () => {
  const [, index = ''] = read('docs/internals/formats.md').split('## Index of op kinds');
  expect(Object.keys(OP_BODIES).filter((kind) => !index.includes(`\`${kind}\``))).toEqual([]);
});

test('each version in the changelog says what to do, and has its parts in order', () => {
  const optional = ['Security', 'New', 'Fixed'];
  const versions = read('CHANGELOG.md').split(/^## /m).slice(1);
  expect(versions).not.toEqual([]);
  for (const version of versions) {
    const [name] = version.split('\n');
    const parts = version.split(/^### /m).slice(1);
    const titles = parts.map((part) => part.split('\n')[0]);
    const expected = ['After you upgrade', 'Security', 'New', 'Fixed'].filter(
      (title) => !optional.includes(title) || titles.includes(title),
    );
    expect(titles, name).toEqual(expected);
    const empty = parts.filter((part) => !part.trim().includes('\n'));
    expect(empty, name).toEqual([]);
  }
});
