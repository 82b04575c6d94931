import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { pack } from 'tar-stream';
import { expect, test } from 'vitest';
import { writeProject } from '../../../agent/api/installs/project-files.ts';
import { listFolder } from '../../../cli/lib/deploys/compose/apply/folder-archive.ts';
import { confineTo } from '../../../cli/lib/deploys/compose/file/confinement.ts';
import { findProject } from '../../../cli/lib/deploys/compose/file/project.ts';
import { planFiles } from '../../../cli/lib/deploys/compose/plan/plan-project.ts';
import type { Plan } from '../../../cli/lib/deploys/compose/plan/plan-types.ts';
import { addVariables } from '../../../cli/lib/installs/add-variables.ts';
import { tempDir } from '../../helpers/temp-dir.ts';
import { writeFiles } from './folder.ts';

/** The neighbour's name begins with the project's. */
const OUTSIDE = '../shop-host';

async function planConfined(service: object, top: object = {}, variables = ''): Promise<Plan> {
  await using dir = await tempDir('kith-confined-');
  const cwd = join(dir.path, 'shop');
  writeFiles(cwd, {
    'compose.yaml': JSON.stringify({ services: { site: { image: 'site', ...service } }, ...top }),
    '.env': variables,
    'inner.yaml': 'services: {}',
    [`${OUTSIDE}/.env`]: 'KEY=hidden',
    [`${OUTSIDE}/Dockerfile`]: 'FROM hidden',
    [`${OUTSIDE}/compose.yaml`]: 'services: { base: { image: hidden } }',
  });
  using _ = confineTo(cwd);
  return planFiles(findProject({ cwd, env: { KEY: 'hidden' } }, { name: 'shop' }), {});
}

test.for<[string, ...Parameters<typeof planConfined>]>([
  ['env_file', { env_file: `${OUTSIDE}/.env` }],
  ['extends', { extends: { file: `${OUTSIDE}/compose.yaml`, service: 'base' } }],
  ['include', {}, { include: [`${OUTSIDE}/compose.yaml`] }],
  ["an include's env_file", {}, { include: [{ path: 'inner.yaml', env_file: `${OUTSIDE}/.env` }] }],
  ['secrets', { secrets: ['key'] }, { secrets: { key: { file: `${OUTSIDE}/.env` } } }],
  ['configs', { configs: ['key'] }, { configs: { key: { file: `${OUTSIDE}/.env` } } }],
  ['a build context', { build: { context: OUTSIDE, dockerfile_inline: 'FROM scratch' } }],
  ['a Dockerfile', { build: { context: '.', dockerfile: `${OUTSIDE}/Dockerfile` } }],
  ['COMPOSE_FILE', {}, {}, `COMPOSE_FILE=${OUTSIDE}/compose.yaml`],
])('%s cannot name a file outside a confined project', async ([, ...project]) => {
  await expect(planConfined(...project)).rejects.toThrow('it is outside the project');
});

test('a confined project sees its own variables, but no environment and no files to copy from outside', async () => {
  const service = {
    environment: ['KEY', 'COPY=${KEY}'],
    env_file: ['.env', { path: `${OUTSIDE}/.env`, required: false }],
    volumes: [`${OUTSIDE}:/folder`, `${OUTSIDE}/.env:/file`],
  };
  const [site] = (await planConfined(service, {}, 'OWN=yes')).services;
  expect(site?.config).toEqual({ OWN: 'yes', COPY: '' });
  expect(site?.files).toEqual({});
  expect(site?.volumes).toMatchObject([{ seed: null }, { seed: null }]);
});

test("an uploaded folder belongs to user 1000 instead of the agent's user", async () => {
  await using dir = await tempDir('kith-confined-');
  writeFiles(dir.path, { 'settings.json': '{}' });
  using _ = confineTo(dir.path);
  const owned = { header: { uid: 1_000, gid: 1_000 } };
  expect(listFolder(dir.path, { mibMax: 1, hint: '' })).toMatchObject([owned, owned]);
});

test('a confined project has neither git nor a home folder', async () => {
  await expect(planConfined({ build: 'https://git.invalid/shop.git' })).rejects.toThrow('only the CLI');
  await expect(planConfined({ volumes: ['~/data:/data'] })).rejects.toThrow('home folder is unknown');
});

test.for([
  { name: 'link', type: 'symlink', linkname: '..' },
  { name: 'hard', type: 'link', linkname: '../file' },
  { name: '../file', type: 'file' },
] as const)('refuses an uploaded folder with the $type $name', async (header) => {
  await using dir = await tempDir('kith-confined-');
  mkdirSync(join(dir.path, 'shop'));
  const tar = pack();
  tar.entry({ ...header }, '');
  tar.finalize();
  const sources = { read: (): Readable => Readable.from(tar) };
  await expect(
    writeProject(
      { type: 'compose_folder', upload: 'any' },
      join(dir.path, 'shop'),
      sources,
      new AbortController().signal,
    ),
  ).rejects.toThrow('Cannot use the folder');
  expect(readdirSync(dir.path, { recursive: true })).toEqual(['shop']);
});

test('names an uploaded file whose name is too long for Linux', async () => {
  await using dir = await tempDir('kith-confined-');
  const [tar, name] = [pack(), '写'.repeat(100)];
  tar.entry({ name }, '');
  tar.finalize();
  const sources = { read: (): Readable => Readable.from(tar) };
  await expect(
    writeProject({ type: 'compose_folder', upload: 'any' }, dir.path, sources, new AbortController().signal),
  ).rejects.toMatchObject({ code: 'bad_request', message: expect.stringContaining(`'${name}'`) });
});

test.for(['utf8', 'utf16le'] as const)(
  'typed variables win over an uploaded .env in %s',
  async (encoding) => {
    await using dir = await tempDir('kith-confined-');
    writeFileSync(join(dir.path, 'compose.yaml'), '');
    writeFileSync(join(dir.path, '.env'), '\uFEFFA=1\r\nB=old', encoding);
    addVariables(dir.path, 'B=new');
    const { variables } = findProject({ cwd: dir.path, env: {} }, { name: 'shop' });
    expect(Object.fromEntries(variables)).toEqual({ A: '1', B: 'new' });
  },
);
