// Reads a Maven or Gradle project without running it.
const { existsSync, readFileSync, readdirSync } = require('node:fs');
const { join } = require('node:path');

const BUILD_FILES = { maven: ['pom.xml'], gradle: ['build.gradle', 'build.gradle.kts'] };
const NOT_MODULES = /^(?:\.|(?:src|target|build|node_modules|buildSrc)$)/;
const DEPTH_MAX = 3;

/** A missing file counts as empty. PowerShell's `>` writes UTF-16. */
function textOf(path) {
  if (!existsSync(path)) return '';
  const bytes = readFileSync(path);
  return new TextDecoder(bytes[0] === 0xff ? 'utf-16le' : 'utf-8').decode(bytes).replaceAll('\r', '');
}

/** The last value of a key in the text of a .properties file. */
function propertyOf(text, key) {
  const pairs = [...text.matchAll(/^[ \t]*([\w.-]+)[ \t]*[=: ](.*)$/gm)];
  const value = pairs.findLast((pair) => pair[1] === key)?.[2] ?? '';
  return value.replace(/\s#.*|["'\\]/g, '').trim();
}

/** The folder, and those below it that could be modules. */
function foldersOf(dir, depth = DEPTH_MAX) {
  const entries = depth === 0 ? [] : readdirSync(dir, { withFileTypes: true });
  const below = entries.filter((entry) => entry.isDirectory() && !NOT_MODULES.test(entry.name));
  return [dir, ...below.flatMap(({ name }) => foldersOf(join(dir, name), depth - 1))];
}

/** A folder's build file, without comments. */
function buildText(dir, tool) {
  const text = (BUILD_FILES[tool] ?? []).map((name) => textOf(join(dir, name))).join('\n');
  return text.replace(/<!--[^]*?-->|^\s*\/\*[^]*?\*\/|(?:^|\s)\/\/.*/gm, '');
}

module.exports = { buildText, foldersOf, propertyOf, textOf };
