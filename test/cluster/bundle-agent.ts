/*
 * A global set-up of vitest. The suite starts hundreds of agents, and each would spend two seconds of CPU on loading
 * 2,000 modules. Test clusters therefore start a bundle of the same code, through the real launcher. The package test,
 * the lab and all tests that run `kith agent` themselves still load the separate modules.
 */
import { copyFileSync, mkdirSync, mkdtempSync, renameSync, rmdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build, type Plugin } from 'rolldown';
import { KITH, ROOT } from '../../scripts/lib/agent-process.ts';

/** Laid out like the npm package. The path is fixed, because Node's compile cache depends on it. */
const HOME = join(ROOT, '.cache', 'test-agent');

const AS_SOURCES: Plugin = {
  name: 'as-sources',
  // Packages that the agent loads on demand stay outside, so that they are still loaded on demand.
  resolveId: {
    filter: { id: /^[@a-z]/ },
    handler: (id, _importer, { kind }) => (kind === 'dynamic-import' ? { id, external: true } : null),
  },
  // Modules find the router, the buildpacks and other files from their own place.
  transform: {
    filter: { code: 'import.meta' },
    handler: (code, path) =>
      code
        .replaceAll('import.meta.dirname', JSON.stringify(dirname(path)))
        .replaceAll('import.meta.filename', JSON.stringify(path))
        .replaceAll('import.meta.url', JSON.stringify(pathToFileURL(path).href)),
  },
};

export async function setup(): Promise<void> {
  if (process.env['KITH_PROGRAM'] !== undefined || process.env['KITH_TEST_AGENT'] !== undefined) return;
  for (const folder of ['agent', 'cli']) mkdirSync(join(HOME, folder), { recursive: true });
  // Another run of vitest may be using the files, so replace each in one step.
  const draft = mkdtempSync(join(HOME, 'draft-'));
  await build({
    input: join(ROOT, 'agent', 'main.ts'),
    platform: 'node',
    tsconfig: false,
    // These load native code or other files from their own folders.
    external: ['classic-level', 'pino'],
    checks: { pluginTimings: false },
    plugins: [AS_SOURCES],
    output: { file: join(draft, 'main.js'), codeSplitting: false, comments: false, keepNames: true },
  });
  copyFileSync(KITH, join(draft, 'kith'));
  renameSync(join(draft, 'main.js'), join(HOME, 'agent', 'main.js'));
  renameSync(join(draft, 'kith'), join(HOME, 'cli', 'kith'));
  rmdirSync(draft);
  process.env['KITH_TEST_AGENT'] = join(HOME, 'cli', 'kith');
}
