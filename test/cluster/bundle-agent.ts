/*
 * A global set-up of vitest. The suite starts hundreds of agents, and each would spend three seconds of CPU on loading
 * 2,000 modules. Test clusters therefore start agent, router and keeper from bundles of the same code. The tests of the
 * package and the service still use the real launcher and the separate modules.
 */
import { globSync, mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build, type Plugin } from 'rolldown';
import { KITH, ROOT } from '../../scripts/lib/agent-process.ts';
import { forShortRuns } from './short-runs.ts';

/** Laid out like the npm package. The path is fixed, because Node's compile cache depends on it. */
const HOME = join(ROOT, '.cache', 'test-agent');
const PROGRAMS = ['agent', 'agent/router', 'agent/runtimes/keeper'];
/** These start the router and the keeper, and must find the bundles. */
const STARTERS = /\/(?:router-lifecycle|keeper-link)\.ts$/;
const BUILT_IN = '\0built-in ';

const AS_SOURCES: Plugin = {
  name: 'as-sources',
  // An import of a built-in module runs all of its getters, and some of those load large libraries.
  resolveId: { filter: { id: /^node:(?!module$)/ }, handler: (id) => `${BUILT_IN}${id}.cjs` },
  load: {
    filter: { id: new RegExp(`^${BUILT_IN}`) },
    handler: (id) => `module.exports = process.getBuiltinModule('${id.slice(BUILT_IN.length, -4)}');`,
  },
  // Modules find the buildpacks and other files from their own place.
  transform: {
    filter: { code: 'import.meta' },
    handler(code, source) {
      const path = STARTERS.test(source) ? join(HOME, relative(ROOT, source)).replace(/ts$/, 'js') : source;
      return code
        .replaceAll('import.meta.dirname', JSON.stringify(dirname(path)))
        .replaceAll('import.meta.filename', JSON.stringify(path))
        .replaceAll('import.meta.url', JSON.stringify(pathToFileURL(path).href));
    },
  },
};

export async function setup(): Promise<void> {
  if (process.env['KITH_PROGRAM'] !== undefined || process.env['KITH_TEST_AGENT'] !== undefined) return;
  mkdirSync(HOME, { recursive: true });
  const draft = mkdtempSync(join(HOME, 'draft-'));
  await Promise.all(PROGRAMS.map((folder) => bundle(folder, join(draft, folder))));
  mkdirSync(join(draft, 'cli'));
  // With `--no-lazy`, the compile cache holds all functions.
  const launcher = forShortRuns(KITH, '--no-lazy');
  writeFileSync(join(draft, 'cli', 'kith'), launcher, { mode: 0o755 });
  // Another run of vitest may be using the files, so replace each in one step, and the entry points last.
  const files = globSync(['**/*.js', 'cli/kith'], { cwd: draft });
  for (const file of files.toSorted((a, b) => Number(isEntry(a)) - Number(isEntry(b)))) {
    mkdirSync(dirname(join(HOME, file)), { recursive: true });
    renameSync(join(draft, file), join(HOME, file));
  }
  rmSync(draft, { recursive: true });
  process.env['KITH_TEST_AGENT'] = join(HOME, 'cli', 'kith');
}

/** What the program loads on demand becomes a chunk of its own. */
async function bundle(folder: string, dir: string): Promise<void> {
  await build({
    input: join(ROOT, folder, 'main.ts'),
    platform: 'node',
    tsconfig: false,
    // These load native code or other files from their own folders.
    external: ['classic-level', 'pino', 'dockerode'],
    checks: { pluginTimings: false, ineffectiveDynamicImport: false },
    plugins: [AS_SOURCES],
    output: { dir, comments: false, keepNames: true },
  });
}

function isEntry(file: string): boolean {
  return file.endsWith('main.js');
}
