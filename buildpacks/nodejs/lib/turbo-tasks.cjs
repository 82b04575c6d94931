// turbo-tasks.cjs PLAN FOLDER: reads the output of `turbo run build --dry=json`. Prints the scripts that must run before
// the build of the package in FOLDER, in order, as tab-separated `SCRIPT FOLDER`.
const { readFileSync } = require('node:fs');

const [file, folder] = process.argv.slice(2);
const { tasks } = JSON.parse(readFileSync(file, 'utf8'));
const seen = new Set();

function printDependencies({ dependencies }) {
  for (const id of dependencies) {
    if (seen.has(id)) continue;
    seen.add(id);
    const next = tasks.find(({ taskId }) => taskId === id);
    printDependencies(next);
    console.log(`${next.task}\t${next.directory || '.'}`);
  }
}

printDependencies(tasks.find(({ task, directory }) => task === 'build' && directory === folder));
