/*
 * Builds the program that users get, into `dist/` or the folder in the first argument. Packages, the service and the
 * tests' agents all run it. It has the folders of the source tree, so relative paths work in both.
 *
 * `kith service:install` runs this in a checkout, so it may use no development dependency.
 */
import { execFileSync } from 'node:child_process';
import { cpSync, globSync, mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { copyLibraries } from '../cli/lib/hosts/service/pack-installation.ts';
import { readManifest } from '../cli/lib/hosts/service/production-modules.ts';
import { buildClient } from './lib/build-client.ts';
import { bundleProgram, programs } from './lib/bundle-program.ts';
import { licencesOf } from './lib/licences.ts';

/** The agent reads files of these packages: native code, parts loaded on demand, and style sheets. */
const NOT_BUNDLED = ['level', 'koffi', 'dockerode', 'uplot', '@xterm/xterm'];
/** The dashboard's scripts contain these, so their licences must ship too. */
const OF_DASHBOARD = ['marked', 'minisearch', 'preact', 'simple-icons', '@xterm/addon-fit'];

/**
 * Where versions up to 0.10.0 look for each program in `agent/`. Their `kith upgrade` refuses a package without these paths,
 * and their running processes load them after apt or npm has replaced the files.
 */
const FORMER_PATHS = {
  'mirror-engine/files/thread-main.js': 'data/live-copy-engine/files/thread-main.js',
  'network-helper/main.js': 'network/network-helper/main.js',
  'router/main.ask-url.js': 'network/router/main.ask-url.js',
  'router/main.js': 'network/router/main.js',
  'runtimes/keeper/main.js': 'dynos/runtimes/keeper/main.js',
  'still-trees/main.js': 'data/volume-snapshots/main.js',
  'still-trees/watch-main.js': 'data/volume-snapshots/watch-main.js',
  'upgrades/supervisor.js': 'hosts/upgrades/supervisor.js',
};

const root = join(import.meta.dirname, '..');
const dist = resolve(process.argv[2] ?? join(root, 'dist'));
if (process.argv[2] === undefined) rmSync(dist, { recursive: true, force: true });

await buildClient(root, dist);
// Modules read these through outside/read-script.ts.
const scripts = globSync('agent/**/*.{sh,pl,py,lua,mjs,sql}', { cwd: root });
for (const path of [...scripts, 'cli/kith', 'buildpacks', 'dashboard'])
  cpSync(join(root, path), join(dist, path), { recursive: true });
cpSync(join(root, 'src/api/responses.json'), join(dist, 'src/api/responses.json'));
const bundler = [join(root, 'agent/api/dashboard/bundle.ts'), join(root, 'dashboard/main.tsx')];
writeFileSync(
  join(dist, 'dashboard/bundle.json'),
  execFileSync(process.execPath, bundler, { maxBuffer: Infinity }),
);

const modules = OF_DASHBOARD.map((name) => fileURLToPath(import.meta.resolve(name)));
for (const program of programs()) modules.push(...(await bundleProgram(program, dist)));
writeFileSync(join(dist, 'LICENSES.txt'), licencesOf(modules));
for (const [former, path] of Object.entries(FORMER_PATHS)) {
  mkdirSync(join(dist, 'agent', dirname(former)), { recursive: true });
  writeFileSync(join(dist, 'agent', former), `export * from '${relative(dirname(former), path)}';\n`);
}

const { dependencies = {} } = readManifest(join(root, 'scripts', 'libraries'));
const unbundled = Object.entries(dependencies).filter(([each]) => NOT_BUNDLED.includes(each));
// npm would install other versions than the locked ones, and run their scripts. It leaves a package's own files alone.
copyLibraries(root, dist, Object.fromEntries(unbundled));
