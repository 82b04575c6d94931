import { expect, test } from 'vitest';
import type { PeerId, ProcessType } from '../../../src/ids.ts';
import { parseImageName } from '../../../src/lib/names/image-name.ts';
import { chooseCommands, processTypesOf } from '../../../src/deploys/images/image-commands.ts';
import { imageArchs } from '../../../src/deploys/images/image-hosts.ts';
import { imageWarnings } from '../../../src/dynos/containers/image-warnings.ts';
import {
  chooseManifest,
  parseImageConfig,
  parseManifest,
  type ImageConfig,
  type ImageIndex,
} from '../../../src/lib/images/manifest.ts';
import type { PeerStatus } from '../../../src/interfaces/local-peer.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { View } from '../../../src/ledger/view.ts';
import { bareApp } from '../../helpers/bare-app.ts';

const digest = `sha256:${'a'.repeat(64)}`;
const WEB = 'web' as ProcessType;

test.each([
  ['nginx', 'docker.io', 'library/nginx', 'latest', 'nginx:latest'],
  ['index.docker.io/library/redis:7', 'docker.io', 'library/redis', '7', 'redis:7'],
  ['gitea/gitea:1.22', 'docker.io', 'gitea/gitea', '1.22', 'gitea/gitea:1.22'],
  ['docker.io/a.b/c', 'docker.io', 'a.b/c', 'latest', 'docker.io/a.b/c:latest'],
  ['NAS:5000/a/b__c', 'nas:5000', 'a/b__c', 'latest', 'nas:5000/a/b__c:latest'],
  ['[::1]:5000/a:V1', '[::1]:5000', 'a', 'V1', '[::1]:5000/a:V1'],
  [`ghcr.io/a/b:1@${digest}`, 'ghcr.io', 'a/b', digest, `ghcr.io/a/b:1@${digest}`],
])('parses %s', (given, host, repository, reference, text) => {
  expect(parseImageName(given)).toMatchObject({ host, repository, reference, text });
  expect(parseImageName(text)).toEqual(parseImageName(given));
});

test.each([
  '',
  '.',
  './app',
  'Nginx',
  'nginx:',
  'a//b',
  'a/../b',
  'a b',
  'a@sha256:1',
  'https://a.io/b',
  'a.io:99999/b',
  'a:1\n',
])('rejects the name %j', (given) => expect(() => parseImageName(given)).toThrow(/^Invalid/));

test('picks the plainest Linux variant of the best architecture', () => {
  const platforms = ['unknown/unknown', 'windows/amd64', 'linux/amd64/v3', 'linux/amd64', 'linux/arm64/v8'];
  const index: ImageIndex = {
    manifests: platforms.map((text, size) => {
      const [os = '', architecture = '', variant] = text.split('/');
      return { mediaType: '', digest, size, platform: { os, architecture, variant } };
    }),
  };
  expect(chooseManifest(index, ['x64', 'arm64']).size).toBe(3);
  expect(chooseManifest(index, ['riscv64', 'arm64']).size).toBe(4);
  expect(() => chooseManifest(index, ['riscv64'])).toThrow(
    'it is for amd64, arm64, and the app needs riscv64',
  );
});

test('rejects charts, old manifests, web pages and oversized images', () => {
  const manifest = (mediaType: string, gib: number): string =>
    JSON.stringify({
      config: { mediaType, digest, size: 1 },
      layers: [{ mediaType: 'application/vnd.oci.image.layer.v1.tar', digest, size: gib * 1024 ** 3 }],
    });
  expect(() => parseManifest(manifest('application/vnd.cncf.helm.config.v1+json', 1))).toThrow(/helm/);
  expect(() => parseManifest('{"schemaVersion":1}')).toThrow(/obsolete/);
  expect(() => parseManifest('<html>')).toThrow(/not a JSON object/);
  expect(parseManifest(manifest('application/vnd.oci.image.config.v1+json', 32))).toHaveProperty('layers');
  expect(() => parseManifest(manifest('application/vnd.oci.image.config.v1+json', 33))).toThrow(/32 GiB/);
});

function peer(
  name: string,
  arch: string,
  memoryMiB: number,
  runtime = 'docker',
  verdict = 'alive',
): PeerStatus {
  return {
    peer: name as PeerId,
    verdict,
    facts: { peer: name, name, arch, runtime, capacity: { memoryMiB } },
  } as PeerStatus;
}

function withVolumes(...hosts: string[]): App {
  const volumes = new Map(
    hosts.map((host) => [host, { place: { peer: host }, mount: { type: 'db', path: '/data' } }]),
  );
  return bareApp({ volumes: volumes as unknown as App['volumes'] });
}

test('ranks architectures by the memory of available Docker hosts, unless a volume decides', () => {
  const peers = [
    peer('pi', 'arm64', 4),
    peer('nuc', 'x64', 8),
    peer('mac', 'arm64', 64, 'process'),
    peer('off', 'arm64', 64, 'docker', 'down'),
  ];
  const owner = withVolumes('pi');
  const view = { apps: new Map([[owner.id, owner]]) } as unknown as View;
  const shares = new Map([['web:/srv', { owner: owner.id, volume: 'pi' }]]) as unknown as App['shares'];
  expect(imageArchs(view, bareApp({ shares }), peers)).toEqual(['arm64']);
  expect(imageArchs(view, bareApp(), peers)).toEqual(['x64', 'arm64']);
  expect(imageArchs(view, withVolumes('off'), peers)).toEqual(['arm64']);
  expect(() => imageArchs(view, withVolumes('pi'), peers, 'x64')).toThrow(
    /none of its Docker hosts is amd64/,
  );
  expect(() => imageArchs(view, withVolumes('mac'), peers)).toThrow(/"mac", which does not use Docker/);
  expect(() => imageArchs(view, withVolumes('pi', 'nuc'), peers)).toThrow(/different architectures/);
});

test('keeps databases away from the router, and prefers the type that has the volumes', () => {
  const typesOf = (app: App, ...ports: number[]): string[] => {
    const ExposedPorts = Object.fromEntries(ports.map((port) => [`${port}/tcp`, {}]));
    return Object.keys(
      chooseCommands({ app, name: parseImageName('any') }, { config: { ExposedPorts } } as ImageConfig),
    );
  };
  expect(typesOf(bareApp())).toEqual(['web']);
  expect(typesOf(bareApp(), 80, 3306)).toEqual(['web']);
  expect(typesOf(bareApp(), 6379)).toEqual(['worker']);
  expect(typesOf(withVolumes('pi'), 5432)).toEqual(['db']);
});

test('reports a missing command', () => {
  const config = { config: { Volumes: { '/data': {} } } } as unknown as ImageConfig;
  expect(() => processTypesOf({ web: null }, config)).toThrow(/neither CMD nor ENTRYPOINT/);
  expect(() => processTypesOf({ web: null }, { config: { Entrypoint: [''] } } as ImageConfig)).toThrow(
    /neither/,
  );
});

test('rejects an image that Docker could not load', () => {
  const layer = { mediaType: 'application/vnd.oci.image.layer.v1.tar', digest, size: 1 };
  const config = { ...layer, mediaType: 'application/vnd.oci.image.config.v1+json' };
  const layers = Array.from({ length: 126 }, () => layer);
  expect(() => parseManifest(JSON.stringify({ config, layers }))).toThrow('126 layers');
  const odd = { os: 'linux', architecture: 'amd64', config: { Env: [5] }, rootfs: { diff_ids: [digest] } };
  expect(() => parseImageConfig(JSON.stringify(odd))).toThrow('invalid "config.Env.0"');
});

test('names the port if it is a guess', () => {
  const image = { config: { ExposedPorts: { '8000/tcp': {}, '9000/tcp': {} } } } as unknown as ImageConfig;
  expect(imageWarnings(bareApp(), WEB, image).join()).toContain(
    'port 8000, and the image exposes 8000, 9000',
  );
  expect(imageWarnings(bareApp(), WEB, image, 9000)).toEqual([]);
});
