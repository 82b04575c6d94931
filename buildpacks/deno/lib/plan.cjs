// plan.cjs builds: prints the folders whose build task must run.
// plan.cjs web: prints the default web command, or fails and explains why there is none.
const { join } = require('node:path');
const { isFile, membersOf, readProcfile, scriptsOf, textOf } = require('../../lib/scripts/projects.cjs');

const ENTRIES = ['main', 'server', 'src/main', 'src/server', 'app', 'index', 'src/index'].flatMap((name) =>
  ['ts', 'tsx', 'js'].map((ending) => `${name}.${ending}`),
);

function taskOf(dir) {
  const tasks = scriptsOf(dir, true);
  // Fresh 1 starts its development server with `start`.
  const names = [...(/\bdev\.ts\b/.test(tasks.get('start')) ? ['preview'] : []), 'start', 'serve'];
  const name = names.find((each) => tasks.has(each));
  if (name === undefined) return null;
  const [, rest] = /^deno serve( [\w ./:@=,^-]+)$/.exec(tasks.get(name)) ?? [];
  // `deno serve` may listen only on the port in its options.
  return rest === undefined
    ? `deno task ${name}`
    : `deno serve --port $PORT${rest.replace(/ --(port|host)[ =]\S+/g, '')}`;
}

function programOf(dir, mustServe) {
  const files = ENTRIES.filter((name) => isFile(join(dir, name)));
  for (const file of files) {
    const text = textOf(join(dir, file));
    if (/\b(serve|listen)\(/.test(text)) return `deno run -A ${file}`;
    if (/^export default (app\b|\{[^]*\bfetch\b)/m.test(text)) return `deno serve --port $PORT -A ${file}`;
  }
  return mustServe || files.length === 0 ? null : `deno run -A ${files[0]}`;
}

function refuse(...lines) {
  console.error(lines.join('\n'));
  process.exitCode = 1;
}

function printWeb() {
  // The main file of an app with only workers is not a web server.
  const own = taskOf('.') ?? programOf('.', readProcfile().size > 0);
  if (own !== null) return console.log(own);
  const members = membersOf('.').flatMap((dir) => {
    const command = taskOf(dir) ?? programOf(dir, true);
    return command === null ? [] : [{ dir, command: `cd '${dir}' && ${command}` }];
  });
  if (members.length === 1) return console.log(members[0].command);
  if (members.length === 0)
    return refuse(
      'This app has nothing to run: it has no "start" task, main.ts or Procfile.',
      'Add `"start": "deno run -A FILE.ts"` to the tasks of deno.json.',
    );
  return refuse(
    `Several members of this workspace can run: ${members.map(({ dir }) => dir).join(', ')}.`,
    `Choose one in a Procfile: \`web: ${members[0].command}\``,
  );
}

const hasBuild = (dir) => scriptsOf(dir, true).has('build');
if (process.argv[2] === 'web') printWeb();
else console.log(hasBuild('.') ? '.' : membersOf('.').filter(hasBuild).join('\n'));
