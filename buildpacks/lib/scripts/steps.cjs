// Finds what a command runs, through scripts, tasks and shell files. It reads words and runs nothing, so it may find too much.
const { basename, join, relative } = require('node:path');
const { denoConfigOf, isFolder, manifestOf, membersOf, scriptsOf, textOf } = require('./projects.cjs');

const RUNNER = /^(npm|yarn|pnpm|bun|deno|--run|run-[sp]|npm-run-all2?|concurrently|turbo|lerna|nx)$/;
const IN_MEMBERS = /^(-w|-ws|-r|-F|-f|--filter|--recursive|(--)?workspaces?|turbo|lerna|nx)$/;
const IN_FOLDER = /^(--prefix|--cwd|--dir|-C)$/;
/** Programs that never run their arguments. */
const INERT = /^(echo|printf|rm|cp|mv|mkdir|touch|test|\[+|which)$/;
/** The workspace's root, as a path from the app's folder. */
const ROOT = join(relative('.', process.env.KITH_NODE_WORKSPACE || '.'));

/**
 * The simple commands, in order.
 * @returns {{ dir: string, words: string[], calls: string[] }[]} `calls` are the words that name a script
 */
function stepsOf(command, start = '.', seen = new Set()) {
  let dir = start;
  const text = command.replace(/\\\n/g, ' ').replace(/(^|\s)#.*/g, '');
  const outer = [];
  return text.split(/[;&|`\n]+|([()])/).flatMap((part = '') => {
    // A subshell's `cd` ends with it.
    if (part === '(') outer.push(dir);
    if (part === ')') dir = outer.pop() ?? dir;
    const words = part.split(/[\s'"()]+/).filter(Boolean);
    if (words[0] === 'cd') dir = folderAfter(words[1] ?? '', dir);
    if (words.length === 0 || words[0] === 'cd' || INERT.test(words[0])) return [];
    const called = calledScripts(
      words.flatMap((word) => word.split('=')),
      dir,
    );
    const inner = [...called, ...shellFiles(words, dir)].flatMap((next) => {
      const key = `${next.dir}\n${next.command}`;
      return seen.has(key) ? [] : stepsOf(next.command, next.dir, seen.add(key));
    });
    return [{ dir, words, calls: called.map(({ word }) => word) }, ...inner];
  });
}

/** Where `cd` leads. A computed folder, such as "$(dirname "$0")/..", is usually the current one. */
function folderAfter(target, dir) {
  const inApp = target.replace(/^(\/app|~|\$HOME|\$\{HOME\})(?=\/|$)/, '.');
  if (inApp !== target) return join(target.startsWith('/') ? ROOT : '.', inApp);
  return target.includes('$') ? dir : join(dir, target);
}

function calledScripts(words, start) {
  const at = words.findIndex((word) => RUNNER.test(word));
  const isDeno = words[at] === 'deno';
  if (at === -1 || (isDeno && !words.includes('task') && !words.includes('run'))) return [];
  return foldersOf(words, start).flatMap((dir) => {
    const scripts = scriptsOf(dir, isDeno);
    return words.slice(at + 1).flatMap((word) =>
      [...scripts.keys()]
        .filter((name) => matches(word.replace(/^(npm|yarn|pnpm|bun):/, ''), name))
        .flatMap((name) => [`pre${name}`, name, `post${name}`])
        .map((name) => ({ word, dir, command: scripts.get(name) ?? '' })),
    );
  });
}

function matches(pattern, name) {
  return /\w.*\*$/.test(pattern) ? name.startsWith(pattern.replace(/\*+$/, '')) : pattern === name;
}

/** Where a runner looks for scripts and programs. */
function foldersOf(words, dir) {
  const folder = words.find((_, at) => IN_FOLDER.test(words[at - 1] ?? ''));
  if (folder !== undefined && isFolder(join(dir, folder))) return [join(dir, folder)];
  if (!words.some((word) => IN_MEMBERS.test(word))) return [dir];
  // A runner that starts in one package also finds the others.
  const root = membersOf(dir).length > 0 ? dir : ROOT;
  const members = membersOf(root);
  const named = members.filter((member) =>
    [member, basename(member), manifestOf(member).name, denoConfigOf(member).name].some((name) =>
      words.includes(name),
    ),
  );
  return named.length > 0 ? named : [...new Set([dir, root, ...members])];
}

function shellFiles(words, dir) {
  return words
    .filter((word) => !word.includes('node_modules/'))
    .map((word) => ({ word, dir, command: textOf(join(dir, word)) }))
    .filter(({ word, command }) => word.endsWith('.sh') || /^#!.*\b(ba|da)?sh\b/.test(command));
}

module.exports = { foldersOf, stepsOf };
