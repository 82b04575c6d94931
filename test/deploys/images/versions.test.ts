import { expect, test } from 'vitest';
import { parseImageConfig } from '../../../src/lib/images/manifest.ts';
import { readVersion } from '../../../src/deploys/images/read-version.ts';
import { distinctVersions, imageVersion } from '../../../src/ledger/images/image-version.ts';
import { parseImageName } from '../../../src/lib/names/image-name.ts';

const [A, B] = [`sha256:${'a'.repeat(64)}`, `sha256:${'b'.repeat(64)}`];
const UNKNOWN = 'latest (aaaaaaaaaaaa)';
const oci = (labels: Record<string, string>) =>
  Object.fromEntries(
    Object.entries(labels).map(([key, value]) => [`org.opencontainers.image.${key}`, value]),
  );

type Said = {
  Env?: string[];
  Labels?: unknown;
  lines?: string[];
  created?: unknown;
  annotations?: Record<string, string>;
};

test.for<[string, string, Said, string]>([
  ['a label', 'vaultwarden/server', { Labels: oci({ version: 'v1.32.7', title: 'Vaultwarden' }) }, '1.32.7'],
  [
    'an annotation',
    'wordpress',
    { annotations: oci({ version: '6.7.1' }), Env: ['PHP_VERSION=8.2.1'] },
    '6.7.1',
  ],
  ['its own variable', 'ghost:6', { Env: ['NODE_VERSION=22.1.0', 'GHOST_VERSION=6.0.3'] }, '6.0.3'],
  ["a package's version", 'postgres:17', { Env: ['PG_VERSION=17.2-1.pgdg120+1'] }, '17.2'],
  ["a package's epoch", 'mariadb', { Env: ['MARIADB_VERSION=1:11.8.2+maria~ubu2404'] }, '11.8.2'],
  ["a language's variable", 'ann/python-app', { Env: ['PYTHON_VERSION=3.12.1'] }, UNKNOWN],
  ["Ubuntu's label", 'ollama/ollama', { Labels: oci({ version: '24.04', 'ref.name': 'ubuntu' }) }, UNKNOWN],
  ["a label over Ubuntu's", 'ann/notes', { Labels: oci({ version: '2.1', title: 'ubuntu' }) }, '2.1'],
  ["another program's label", 'ann/notes', { Labels: oci({ version: 'v2.8.4', title: 'Caddy' }) }, UNKNOWN],
  [
    'a plain variable',
    'ann/notes',
    { Env: ['VERSION=2.0'], lines: ['CMD sh', 'ENV VERSION=2.0', 'COPY . .', 'CMD x'] },
    '2.0',
  ],
  [
    "its base's plain variable",
    'ann/notes',
    { Env: ['VERSION=2.0'], lines: ['ENV VERSION=2.0', 'CMD sh', 'COPY . .'] },
    UNKNOWN,
  ],
  [
    'a branch as its label',
    'ann/notes:2',
    { Labels: oci({ version: 'main' }), created: '2026-03-01T10:00:00Z' },
    '2 (2026-03-01)',
  ],
  ['a made-up date', 'ann/notes', { created: '1970-01-01T00:00:00Z' }, UNKNOWN],
  ['an exact tag', 'nas:5000/notes:v1.12.0', {}, '1.12.0'],
  ['only a digest', `nas:5000/notes@${A}`, {}, 'aaaaaaaaaaaa'],
  ['control characters', 'ann/notes', { Labels: oci({ version: '1.0\u001b[2J' }) }, UNKNOWN],
  ['malformed fields', 'ann/notes', { Labels: [1], created: 5 }, UNKNOWN],
])(
  'names the version of an image with %s',
  ([, image, { lines, created, annotations, ...config }, expected]) => {
    const history = lines?.map((line) => ({ created_by: line, empty_layer: !line.startsWith('COPY') }));
    const text = JSON.stringify({
      os: 'linux',
      architecture: 'amd64',
      rootfs: { diff_ids: [A] },
      config,
      created,
      history,
    });
    const name = parseImageName(image);
    const stated = readVersion(name, parseImageConfig(text), { annotations });
    expect(imageVersion({ image: name.text, digest: A, ...stated })).toBe(expected);
  },
);

test('tells two builds of one version apart', () => {
  const old = { image: 'notes:2', digest: A, version: '2.1', built: '2026-03-01' };
  expect(distinctVersions(old, { ...old, digest: B, version: '2.2' })).toEqual(['2.1', '2.2']);
  expect(distinctVersions(old, { ...old, digest: B, built: '2026-04-01' })).toEqual([
    '2.1 (2026-03-01)',
    '2.1 (2026-04-01)',
  ]);
  expect(distinctVersions(old, { ...old, digest: B })).toEqual(['2.1 (aaaaaaaaaaaa)', '2.1 (bbbbbbbbbbbb)']);
});
