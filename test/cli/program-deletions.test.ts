/* The installer's paths are fixed, so this file moves them below a temporary folder. It runs no program. */
import type * as Files from 'node:fs';
import { dirname, join } from 'node:path';
import { beforeEach, expect, test, vi } from 'vitest';
import { PROGRAM_DIR } from '../../src/lib/settings/installation.ts';
import { LAUNCHER } from '../../cli/lib/hosts/service/paths.ts';
import { installProgram, removeProgram } from '../../cli/lib/hosts/service/program-files.ts';
import { tempDir } from '../helpers/temp-dir.ts';

const fs = process.getBuiltinModule('node:fs');
const LINK = '/usr/local/bin/kith';
const MARK = `${PROGRAM_DIR}/.installed`;
let root: string;
let steps: string[];

const at = (path: string) => join(root, path);

// Any other function throws, and so cannot reach the host's files.
vi.mock('node:fs', () => ({
  existsSync: (path: string) => fs.existsSync(at(path)),
  mkdirSync: (path: string) => fs.mkdirSync(at(path), { recursive: true }),
  readdirSync: (path: string) => fs.readdirSync(at(path)),
  realpathSync: (path: string) => fs.realpathSync(at(path)),
  rmSync: (path: string, options?: Files.RmOptions) => fs.rmSync(at(path), options),
  symlinkSync: (target: string, path: string) => fs.symlinkSync(at(target), at(path)),
}));
vi.mock('../../cli/lib/line/completion-script.ts', () => ({ completionScript: () => '' }));
vi.mock('../../cli/lib/hosts/service/put-file.ts', () => ({
  putFile: (path: string) => steps.push(`put ${path}`),
}));
vi.mock('../../cli/lib/hosts/service/pack-installation.ts', () => ({
  ownRoot: () => '/checkout',
  packInstallation: async (path: string) => steps.push(`pack ${path}`),
}));
vi.mock('../../cli/lib/hosts/service/program.ts', () => ({
  runProgram: async (file: string, args: string[]) => steps.push([file, ...args].join(' ')),
}));
vi.mock('../../outside/replace.ts', () => ({
  replaceFolder: async (path: string) => steps.push(`replace ${path}`),
}));

beforeEach(async () => {
  const temp = await tempDir();
  [root, steps] = [temp.path, []];
  return () => temp[Symbol.asyncDispose]();
});

function create(...paths: string[]): void {
  for (const path of paths.map(at)) {
    fs.mkdirSync(dirname(path), { recursive: true });
    fs.writeFileSync(path, '');
  }
}

const install = () => installProgram({} as never, () => {});

test("an installation does not replace someone else's folder", async () => {
  create(`${PROGRAM_DIR}/notes`);
  await expect(install()).rejects.toThrow('contains other files');
  expect(steps).toEqual([]);
});

test('a new copy is complete and belongs to root before it replaces the old one', async () => {
  create(MARK);
  await install();
  const next = `${PROGRAM_DIR}.installing`;
  expect(steps.slice(0, 5)).toEqual([
    `rm -rf ${next}`,
    `pack ${next}`,
    `put ${next}/.installed`,
    `chown -hR 0:0 ${next}`,
    `replace ${PROGRAM_DIR}`,
  ]);
});

test("a removal keeps someone else's folder and command", () => {
  create(LAUNCHER, LINK);
  removeProgram();
  expect([LAUNCHER, LINK].map((path) => fs.existsSync(at(path)))).toEqual([true, true]);
});

test('a removal deletes the installed copy and its commands', async () => {
  create(LAUNCHER, MARK);
  await install();
  removeProgram();
  expect([PROGRAM_DIR, LINK].flatMap((path) => fs.readdirSync(at(dirname(path))))).toEqual([]);
});
