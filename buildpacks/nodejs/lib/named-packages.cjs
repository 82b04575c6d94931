// named-packages.cjs [COMMAND]: the looser rule for apps that were deployed before format 11. Unlike kept-tools.cjs, it
// takes any word of a command for a package, such as `node` for @types/node. Those apps may rely on what it keeps.
const { existsSync, readFileSync, readdirSync } = require('node:fs');
const { readJson } = require('../../lib/read-node-json.cjs');

const procfile = readdirSync('.').find((name) => /^procfile$/i.test(name));
const manifest = readJson('package.json');
const scripts = manifest.scripts ?? {};
const tools = Object.keys(manifest.devDependencies ?? {}).filter((name) => !manifest.dependencies?.[name]);

/** The names of a package's executables. Falls back to the package name if it is not in node_modules. */
function programsOf(name) {
  const file = `node_modules/${name}/package.json`;
  const bin = existsSync(file) ? readJson(file).bin : undefined;
  return typeof bin === 'object' ? Object.keys(bin) : [name.replace(/^@[^/]+\//, '')];
}

/** All words of a command, and of the scripts that it calls through a package manager. */
function wordsOf(command, seen = new Set()) {
  const words = command.split(/[\s;&|()'"=]+/).filter(Boolean);
  const called = /\b(npm|yarn|pnpm|bun)\b/.test(command) ? words.filter((word) => word in scripts) : [];
  const next = called.flatMap((name) => [`pre${name}`, name]).filter((name) => !seen.has(name));
  for (const name of next) seen.add(name);
  return [...words, ...next.flatMap((name) => wordsOf(scripts[name] ?? '', seen))];
}

const commands = [process.argv[2] ?? '', procfile === undefined ? '' : readFileSync(procfile, 'utf8')];
const words = new Set(commands.flatMap((command) => wordsOf(command)));
// `node -r ts-node/register` and `node --import tsx` name the package.
const isNamed = (name) => words.has(name) || [...words].some((word) => word.startsWith(`${name}/`));
console.log(
  tools.filter((name) => isNamed(name) || programsOf(name).some((program) => words.has(program))).join(', '),
);
