/* The agent parses these files in its own process. A parser that is not linear makes its test run out of time. */
import { expect, test } from 'vitest';
import { readAppJson } from '../../src/deploys/builds/app-json.ts';
import { denoRank } from '../../src/deploys/builds/deno-rank.ts';
import { namesIn, parseDockerfile } from '../../src/deploys/builds/dockerfile.ts';
import { parseDockerignore } from '../../src/deploys/builds/dockerignore.ts';
import { parseHerokuYaml } from '../../src/deploys/builds/heroku-yaml.ts';
import { runsJava } from '../../src/deploys/builds/java/java-choice.ts';
import { cleanContent } from '../../src/deploys/builds/known-files.ts';
import { dockerContext } from '../../src/deploys/builds/layout/docker-context.ts';
import { findSurroundings } from '../../src/deploys/builds/layout/surroundings.ts';
import { parseYaml } from '../../src/deploys/builds/parse-yaml.ts';
import { checkTypeCount, parseProcfile } from '../../src/deploys/builds/procfile.ts';
import { parseReleaseDefaults } from '../../src/deploys/builds/release-yaml.ts';
import { parseSlugignore } from '../../src/deploys/builds/slugignore.ts';
import type { Layout } from '../../src/ledger/apps/layout.ts';
import { firstFew } from '../../src/lib/text/first-few.ts';
import { orRefusal } from './inputs.ts';

const PATH = `${'a'.repeat(200)}/${'a'.repeat(200)}`;
const LAYOUT: Layout = { folder: 'web', context: null, dockerfile: null, procfile: null, watch: [] };

/** `#` counts up. */
function repeated(unit: string, chars = 200_000): string {
  return Array.from({ length: chars / (unit.length + 3 * Number(unit.includes('#'))) }, (_, at) =>
    unit.replace('#', at.toString(36)),
  ).join('');
}

function treeOf(name: string, text: string) {
  const paths = [name, 'web/package.json'];
  return {
    entries: new Map(paths.map((path) => [path, 'file'] as const)),
    read: async (path: string) => (path === name ? text : '{}'),
  };
}

test.each<[string, (text: string) => unknown, readonly string[]]>([
  [
    'Procfile',
    (text) => [cleanContent('Procfile', Buffer.from(text)), parseProcfile(text)],
    ['[#] GET / 200\n', 'a# b\n', ' ', 'a'],
  ],
  ['app.json', readAppJson, ['[', '"\\', ', ', '/*']],
  ['env of app.json', (text) => readAppJson(`{"env":{${text}}}`), ['"-#":1,']],
  ['heroku.yml', (text) => parseHerokuYaml(text.slice(0, 99_000)), ['#:\n']],
  ['release YAML', parseReleaseDefaults, ['  a#: b\n', ' ']],
  [
    'Dockerfile',
    (text) => namesIn(parseDockerfile(text), {}, 'amd64'),
    ['RUN <<A#\n', 'ENV A=$A$A#\n', 'a \\\n'],
  ],
  [
    '.dockerignore',
    (text) => parseDockerignore(text)(PATH),
    ['*a*a*a*a*a*a*a*a*a[b]', '**/', '[', '[#] GET / 200\n'],
  ],
  [
    '.slugignore',
    (text) => parseSlugignore(text)(PATH, false),
    ['*a*a*a*a*a*a*a*a*a[b]', '**/', '[', '[#] GET / 200\n'],
  ],
  [
    'workspaces',
    (text) => findSurroundings(treeOf('package.json', `{"workspaces":["{${text}}${text}"]}`), 'web'),
    ['a,', 'a","'],
  ],
  [
    'pnpm-workspace.yaml',
    (text) => findSurroundings(treeOf('pnpm-workspace.yaml', text), 'web'),
    ['#:\n', '[#] GET\n'],
  ],
  [
    "a monorepo's Dockerfile",
    (text) =>
      dockerContext(
        treeOf('Dockerfile', text),
        LAYOUT,
        { workspaces: [], paths: [] },
        { dockerfile: 'Dockerfile', usual: '' },
      ),
    ['turbo-', 'COPY a# b\n'],
  ],
  [
    'start scripts and package.json',
    (text) => [
      runsJava(text),
      denoRank({
        names: ['package.json'],
        procfile: { web: `deno run\n${text}`, worker: text },
        lacksProgram: false,
        manifest: text,
        config: '',
      }),
    ],
    ['target/', '\r', 'ependencies"'],
  ],
])('a long and odd %s is read or refused', async (_, parse, units) => {
  for (const unit of units) await expect(orRefusal(() => parse(repeated(unit)))).resolves.toBeDefined();
});

test('a log in a Procfile gets few warnings, or is refused', () => {
  const skipped: string[] = [];
  expect(parseProcfile(`web: run\n${'[1] GET /\n'.repeat(3_000)}`, (why) => skipped.push(why))).toEqual({
    web: 'run',
  });
  expect(firstFew(skipped).slice(20)).toEqual(['2980 more such warnings are not shown']);
  const many = parseProcfile(repeated('a# b\n'));
  expect(() => checkTypeCount(many, true)).toThrow('more than 1000 process types');
  expect(checkTypeCount(many, false)).toEqual([expect.stringContaining('more than 1000 process types')]);
});

test('YAML names the line of a repeated key', () => {
  expect(() => parseYaml('a:\n  b: 1\n  b: 2\n', 'heroku.yml')).toThrow(
    'line 3 of heroku.yml: Map keys must be unique',
  );
});

test('a workspace may list very many packages', async () => {
  const yaml = `packages:\n${repeated('- lib/#\n', 130_000)}- "{${repeated('a#,', 6_000)}web}"\n`;
  const { workspaces } = await findSurroundings(treeOf('pnpm-workspace.yaml', yaml), 'web');
  expect(workspaces).toMatchObject([{ root: '' }]);
});
