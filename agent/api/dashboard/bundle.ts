/*
 * Bundles the entry file in the first argument, and prints the scripts by file name as JSON. Each `import()` becomes a
 * separate script. A child process keeps the bundler out of the agent's memory.
 */
import { dirname } from 'node:path';
import { build, type Plugin } from 'rolldown';

const NO_NODE: Plugin = {
  name: 'no-node',
  resolveId: {
    filter: { id: /^node:/ },
    handler(id, importer) {
      throw new Error(`The dashboard cannot use "${importer}", because it imports "${id}"`);
    },
  },
};

/** The content security policy forbids inline styles, but allows the same styles through the CSS object model. */
const NO_INLINE_STYLES: Plugin = {
  name: 'no-inline-styles',
  transform: {
    filter: { id: /@xterm\/xterm\// },
    handler: (code) =>
      code
        // See `dashboard/running/adopted-style.ts`.
        .replaceAll('.createElement("style")', '.createElement("adopted-style")')
        .replaceAll('.setAttribute("style",', '.style.cssText=('),
  },
};

const input = process.argv[2] ?? '';
const { output } = await build({
  input,
  cwd: dirname(input),
  platform: 'browser',
  tsconfig: false,
  plugins: [NO_NODE, NO_INLINE_STYLES],
  preserveEntrySignatures: false,
  // Warnings would mix with the JSON.
  logLevel: 'silent',
  transform: { target: 'es2022', jsx: { runtime: 'automatic', importSource: 'preact' } },
  // Without the group, the first page would fetch each part that it shares with another page separately.
  output: { format: 'esm', minify: true, codeSplitting: { groups: [{ name: 'first', tags: ['$initial'] }] } },
  write: false,
});
const scripts = output.filter((file) => file.type === 'chunk').map(({ fileName, code }) => [fileName, code]);
process.stdout.write(JSON.stringify(Object.fromEntries(scripts)));
