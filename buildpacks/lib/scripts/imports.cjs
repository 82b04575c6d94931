// Follows the imports that a program always performs: those that begin a line, and are not only for types.
const { dirname, join } = require('node:path');
const { isFile, manifestOf, textOf } = require('./projects.cjs');

const IMPORT =
  /^(?:(?:import|export)\s(?!type\s)[\w$\s,{}*]*?\bfrom\s*|import\s*|(?:(?:const|let|var)\s[\w$\s,:{}]+=\s*|[\w$.]+ = )?(?:[\w$.]+\((?:['"][^'"\n]*['"], *)?)?(?:require|await import)\()['"]([^'"]+)['"]/gm;
const ENDINGS = ['', '.js', '.ts', '.tsx', '/index.js', '/index.ts'];

function fileOf(path) {
  const paths = [path, path.replace(/\.js$/, ''), join(path, String(manifestOf(path).main ?? ''))];
  return paths.flatMap((each) => ENDINGS.map((ending) => each + ending)).find(isFile);
}

/** The app's files that `entry` loads, and the other specifiers in them. */
function importsOf(entry) {
  const [files, specifiers] = [new Set([fileOf(entry) ?? []].flat()), new Set()];
  for (const file of files) {
    for (const [, specifier] of textOf(file).matchAll(IMPORT)) {
      if (specifier.startsWith('.')) files.add(fileOf(join(dirname(file), specifier)) ?? file);
      else specifiers.add(specifier);
    }
  }
  return { files: [...files], specifiers: [...specifiers] };
}

module.exports = { importsOf };
