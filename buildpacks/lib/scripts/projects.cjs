// Reads the package.json and deno.json of a folder and of its workspace members.
const { readdirSync, readFileSync, statSync } = require('node:fs');
const { dirname, join, resolve } = require('node:path');
const { readJson } = require('../read-node-json.cjs');

/** Paths come from commands, so they may be too long or lead through a file. */
function statOf(path) {
  try {
    return statSync(path);
  } catch {
    return undefined;
  }
}

const isFile = (path) => statOf(path)?.isFile() === true;
const isFolder = (path) => statOf(path)?.isDirectory() === true;
/** A larger file is a program or data. */
const textOf = (path) =>
  isFile(path) && statOf(path).size < 2 ** 25 ? new TextDecoder().decode(readFileSync(path)) : '';

/** The package manager reports an invalid file, with its line. */
function orEmpty(read) {
  try {
    return read() ?? {};
  } catch {
    return {};
  }
}

const manifestOf = (dir) => orEmpty(() => readJson(join(dir, 'package.json')));

/** Deno accepts comments and trailing commas under both names. */
function denoConfigOf(dir) {
  const text = (textOf(join(dir, 'deno.json')) || textOf(join(dir, 'deno.jsonc')))
    .replace(/("(?:[^"\\]|\\.)*")|\/\/.*|\/\*[^]*?\*\//g, '$1')
    .replace(/("(?:[^"\\]|\\.)*")|,(?=\s*[}\]])/g, '$1');
  return orEmpty(() => JSON.parse(text));
}

/** Commands by name. Deno's tasks hide scripts of the same name, and begin with the tasks that they depend on. */
function scriptsOf(dir, isForDeno = false) {
  const tasks = Object.entries((isForDeno && denoConfigOf(dir).tasks) || {}).map(([name, task]) => {
    const before = [task?.dependencies ?? []].flat().map((other) => `deno task ${other}`);
    return [name, typeof task === 'string' ? task : before.concat(task?.command ?? []).join(' && ')];
  });
  const all = [...Object.entries(manifestOf(dir).scripts ?? {}), ...tasks];
  return new Map(all.filter(([, command]) => typeof command === 'string'));
}

/** The member folders of a workspace of npm, Yarn, pnpm, Bun or Deno. */
function membersOf(dir) {
  const [{ workspaces }, { workspace }] = [manifestOf(dir), denoConfigOf(dir)];
  const [, list = ''] =
    /^packages:[ \t]*\r?\n((?:[ \t]*(?:-.*|#.*)?\r?\n?)*)/m.exec(textOf(join(dir, 'pnpm-workspace.yaml'))) ??
    [];
  const listed = [...list.matchAll(/^[ \t]*-\s*['"]?([^'"#\s]+)/gm)].map(([, pattern]) => pattern);
  const found = [workspaces?.packages ?? workspaces, workspace?.members ?? workspace, listed]
    .flat()
    .filter((pattern) => typeof pattern === 'string')
    .flatMap((pattern) => {
      const parent = join(dir, pattern.replace(/\*\*?\/?$/, ''));
      if (!isFolder(parent)) return [];
      return pattern.includes('*')
        ? readdirSync(parent).map((name) => join(parent, name))
        : [join(parent, '.')];
    });
  return [...new Set(found)].filter(isFolder);
}

/** A folder and those above it, nearest first. */
function upFrom(dir) {
  const path = resolve(dir);
  return path === dirname(path) ? [path] : [path, ...upFrom(dirname(path))];
}

/** The app's commands by process type. */
function readProcfile() {
  const text = textOf(readdirSync('.').find((name) => /^procfile$/i.test(name)) ?? '');
  return new Map(
    [...text.matchAll(/^[^\S\r\n]*([\w-]+)\s*:[ \t]*(.*)/gm)].map(([, type, command]) => [type, command]),
  );
}

module.exports = {
  denoConfigOf,
  isFile,
  isFolder,
  manifestOf,
  membersOf,
  readProcfile,
  scriptsOf,
  textOf,
  upFrom,
};
