// kept-tools.cjs [COMMAND]: prints the development dependencies whose programs or modules COMMAND or the Procfile use,
// such as nodemon, ts-node or cross-env. Pruning them would crash the app.
const { readdirSync } = require('node:fs');
const { basename, join } = require('node:path');
const { importsOf } = require('../../lib/scripts/imports.cjs');
const { isFolder, manifestOf, readProcfile, textOf, upFrom } = require('../../lib/scripts/projects.cjs');
const { foldersOf, stepsOf } = require('../../lib/scripts/steps.cjs');

function programsOf(name, dir) {
  const folder = upFrom(dir)
    .map((each) => join(each, 'node_modules', name))
    .find(isFolder);
  if (folder === undefined) return lockedPrograms(name, dir);
  const { name: own = name, bin, directories } = manifestOf(folder);
  if (bin) return typeof bin === 'string' ? [basename(own)] : Object.keys(bin);
  const programs = join(folder, String(directories?.bin));
  return isFolder(programs) ? readdirSync(programs) : [];
}

/** Plug'n'Play has no node_modules, but its lockfile lists the programs. */
function lockedPrograms(name, dir) {
  const entries = upFrom(dir).flatMap((each) => textOf(join(each, 'yarn.lock')).split(/^(?=")/m));
  const entry = entries.find((text) => text.startsWith(`"${name}@`));
  if (entry === undefined) return [name];
  const [, list = ''] = /^ {2}bin:\r?\n((?: {4}.*\r?\n)+)/m.exec(entry) ?? [];
  return list.match(/(?<=^ {4})[^:]+/gm) ?? [];
}

/** Modules are named by an option (`-r ts-node/register`), by a path, or in the file that is run. */
function modulesOf(words, dir) {
  const runtime = words.findIndex((word) => /^(node|bun|nodemon|tsx|ts-node|pm2-runtime)$/.test(word));
  const files =
    runtime === -1 ? [] : words.slice(runtime + 1).filter((word) => !word.includes('node_modules'));
  return [
    ...words.filter((_, at) => at > 0 && words[at - 1].startsWith('-')),
    ...words.flatMap((word) => word.split('node_modules/').slice(1)),
    ...(words.length === 1 || words.some((word) => /^(npx|bunx|exec)$/.test(word)) ? words : []),
    ...files.flatMap((file) => importsOf(join(dir, file)).specifiers),
  ];
}

/** A command such as `pnpm --filter db exec prisma` runs a program of another package. */
function toolsOf({ dir, words: written, calls }) {
  const words = written.flatMap((word) => word.split('=')).filter(Boolean);
  const others = words.some((word) => /^(np[mx]|yarn|pnpm|bunx?)$/.test(word)) ? foldersOf(words, dir) : [];
  return [...new Set([dir, ...others])].flatMap((folder) => toolsIn(folder, words, calls));
}

function toolsIn(dir, words, calls) {
  // `npm run serve` calls a script, even if a package has a program of that name.
  const used = words.filter((word, at) => at === 0 || !calls.includes(word));
  const programs = used.map((word) => word.replace(/^.*\.bin\//, ''));
  const modules = modulesOf(used, dir);
  const manifests = [dir, '.', process.env.KITH_NODE_WORKSPACE || '.'].map(manifestOf);
  return manifests
    .flatMap(({ devDependencies }) => Object.keys(devDependencies ?? {}))
    .filter((name) => !manifests.some(({ dependencies }) => dependencies?.[name]))
    .filter(
      (name) =>
        modules.some((module) => `${module}/`.startsWith(`${name}/`)) ||
        programsOf(name, dir).some((program) => programs.includes(program)),
    );
}

const steps = [process.argv[2] ?? '', ...readProcfile().values()].flatMap((command) => stepsOf(command));
console.log([...new Set(steps.flatMap(toolsOf))].sort().join(', '));
