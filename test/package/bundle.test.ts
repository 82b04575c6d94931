import { isAscii } from 'node:buffer';
import { existsSync, globSync, readFileSync, statSync } from 'node:fs';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { AgentProcess } from '../../scripts/lib/agent-process.ts';
import { builtKith } from '../../scripts/lib/built-kith.ts';
import { run } from '../../scripts/lib/kith.ts';
import { PROBLEM_PAGES } from '../../src/monitoring/problems/problem-pages.ts';
import { brokenLinks, isBroken, namedPages } from '../helpers/manual.ts';
import { tempDir } from '../helpers/temp-dir.ts';

const dist = builtKith();

/** V8 keeps all text that it loads, on every host. Before you raise a limit, try to load the new code on demand. */
const LOADED_MAX = {
  'agent/main.js': { files: 60, kiB: 7_350 },
  'agent/network/router/main.js': { files: 10, kiB: 700 },
  'agent/dynos/runtimes/keeper/main.js': { files: 5, kiB: 80 },
};

test('a start loads few files and little code', async () => {
  await using dir = await tempDir();
  const notes = join(dir.path, 'modules');
  const NODE_OPTIONS = `--require ${join(import.meta.dirname, 'note-modules.cjs')}`;
  const agent = await AgentProcess.start({
    dir: join(dir.path, 'ash'),
    name: 'ash',
    program: join(dist, 'cli', 'kith'),
    env: { KITH_RUNTIME: 'process', KITH_MODULES_FILE: notes, NODE_OPTIONS },
  });
  const lines = readFileSync(notes, 'utf8').trim().split('\n');
  await agent.stop();
  const loaded = Map.groupBy(new Set(lines), (line) => relative(dist, line.split(' file:')[0] ?? ''));
  for (const [program, max] of Object.entries(LOADED_MAX)) {
    const files = (loaded.get(program) ?? []).map((line) => fileURLToPath(line.split(' ').at(-1) ?? ''));
    const kiB = files.reduce((sum, file) => sum + statSync(file).size / 1024, 0);
    expect(files).toContain(join(dist, program));
    expect(files.length, files.join('\n')).toBeLessThanOrEqual(max.files);
    expect(kiB, program).toBeLessThanOrEqual(max.kiB);
  }
});

test('a stack trace names the function, and the comment above its line names the source file', async () => {
  const { stderr } = await run(process.execPath, [
    join(dist, 'agent/network/router/main.js'),
    '/dev/null/data',
  ]);
  expect(stderr).toContain('RouterProcess.open');
  const [, url = '', line = ''] = /at listenPrivately \((file:.*):(\d+):\d+\)/.exec(stderr) ?? [];
  const above = readFileSync(new URL(url), 'utf8').split('\n').slice(0, Number(line));
  expect(above.findLast((text) => text.startsWith('// '))).toBe('// agent/lib/processes/listen-privately.ts');
});

test('the bundles are ASCII, which V8 stores in one byte per character', () => {
  const files = globSync('agent/**/*.js', { cwd: dist });
  expect(files.filter((file) => !isAscii(readFileSync(join(dist, file))))).toEqual([]);
});

test('no chunk imports an entry point, whose top-level await may be waiting for that chunk', () => {
  const files = globSync('{agent,cli/lib}/**/*.js', { cwd: dist });
  const entry = /^import [^;]*"\.\/[\w-]+\.js";$/m;
  expect(files.filter((file) => entry.test(readFileSync(join(dist, file), 'utf8')))).toEqual([]);
});

test('the package has the files that older versions check and start', () => {
  const paths = ['agent/main.js', 'agent/router/main.js', 'agent/upgrades/supervisor.js', 'buildpacks'];
  expect(paths.filter((path) => !existsSync(join(dist, path)))).toEqual([]);
});

test('the former path of each program leads to that program', async () => {
  const former = 'agent/{mirror-engine,network-helper,router,runtimes,still-trees,upgrades}/**/*.js';
  const targets = globSync(join(dist, former)).map((file) =>
    join(file, '..', readFileSync(file, 'utf8').split("'")[1] ?? 'none'),
  );
  expect(targets.filter((file) => existsSync(file))).toHaveLength(8);
  const { stderr } = await run(process.execPath, [join(dist, 'agent/router/main.js'), '/dev/null/data']);
  expect(stderr).toContain('RouterProcess.open');
});

test('a running router of 0.10.0 finds the part that it loads for its first auth server', async () => {
  const code = 'import(process.argv[1]).then(({ askUrl }) => console.log(typeof askUrl))';
  const { stdout } = await run(process.execPath, ['-e', code, join(dist, 'agent/router/main.ask-url.js')]);
  expect(stdout).toBe('function\n');
});

test('the package has the licences of the libraries in its bundles', () => {
  expect(readFileSync(join(dist, 'LICENSES.txt'), 'utf8')).toMatch(/^==== zod .*\n\nMIT License/m);
  expect(readFileSync(join(dist, 'LICENSES.txt'), 'utf8')).toMatch(/^==== simple-icons .*\n\n# CC0/m);
});

test('the package has the whole manual, and its links lead to files and headings in the package', () => {
  const filesIn = (cwd: string): string[] => globSync('docs/**/*.*', { cwd }).toSorted();
  expect(filesIn(dist)).toEqual(filesIn(join(import.meta.dirname, '..', '..')));
  expect(brokenLinks(dist, globSync(['*.md', 'docs/**/*.md'], { cwd: dist }))).toEqual([]);
});

test('the package has the pages and headings that messages and problems name', () => {
  const named = namedPages(dist, globSync('{agent,cli}/**/*.{js,cjs}', { cwd: dist }));
  expect(named.filter((page) => /#./.test(page)).length).toBeGreaterThan(3);
  expect([...Object.values(PROBLEM_PAGES), ...named].filter((page) => isBroken(dist, page))).toEqual([]);
});

test('`kith help` prints the manual without an agent, and opens its links as printed', async () => {
  const help = (page: string) => run(join(dist, 'cli', 'kith'), ['help', page], { cwd: '/' });
  expect((await help('docs')).stdout).toContain('(docs/trouble/symptoms.md)');
  const [link = ''] = /docs\/\S+#[\w-]+/.exec((await help('docs/trouble/symptoms.md')).stdout) ?? [];
  expect((await help(link)).stdout).toMatch(/^# /);
  const { status, stderr } = await help('docs/gone.md');
  expect(status).toBe(2);
  expect(stderr).toContain('`kith help docs`');
});

test.each([
  ['trouble/bad-disk', '# A disk is full'],
  ['./docs/trouble/bad-disk.md', '# A disk is full'],
  ['wildcard certificate', 'docs/network/https.md#wildcards'],
  ['docs/grafana.json', '"uid": "kith"'],
  ['docs/trouble/', 'no page "docs/trouble/"'],
])('`kith help %s` prints %s', async (name, text) => {
  const { stdout, stderr } = await run(join(dist, 'cli', 'kith'), ['help', name], { cwd: '/' });
  expect(stdout + stderr).toContain(text);
});

test('a command fails if a full disk refuses its output', async () => {
  const script = ['-c', '"$0" help docs >/dev/full', join(dist, 'cli', 'kith')];
  const { status, stderr } = await run('sh', script, { cwd: '/' });
  expect(status).toBe(1);
  expect(stderr).toContain('Cannot write the output: ENOSPC');
});
