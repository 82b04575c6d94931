// Reads a Maven or Gradle project without running it.
const { existsSync, readFileSync, readdirSync } = require('node:fs');
const { join } = require('node:path');

const BUILD_FILES = { maven: ['pom.xml'], gradle: ['build.gradle', 'build.gradle.kts'] };
const NOT_MODULES = /^(?:\.|(?:src|target|build|node_modules|buildSrc)$)/;
const DEPTH_MAX = 3;

/** A missing file counts as empty. A pom.xml may be in UTF-16 and declare that, so Kith does not convert it. */
function textOf(path) {
  if (!existsSync(path)) return '';
  const bytes = readFileSync(path);
  const text = new TextDecoder({ 0xff: 'utf-16le', 0xfe: 'utf-16be' }[bytes[0]] ?? 'utf-8').decode(bytes);
  return text.replaceAll(/\r\n?/g, '\n');
}

/** The last value of a key in the text of a .properties file. */
function propertyOf(text, key) {
  // Text from a web page may have no-break and zero-width spaces.
  const plain = text.replaceAll(/[^\S \n]/g, ' ').replaceAll(/\p{Cf}/gu, '');
  let value = '';
  for (const pair of plain.matchAll(/^ *([\w.-]+) *[=: ](.*)$/gm)) if (pair[1] === key) value = pair[2];
  return value.replace(/\s#.*|["'“”‘’\\]/g, '').trim();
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
  return text.replace(/<!--[^]*?-->|^[ \t]*\/\*[^]*?\*\/|(?:^|\s)\/\/.*/gm, '');
}

module.exports = { buildText, foldersOf, propertyOf, textOf };
