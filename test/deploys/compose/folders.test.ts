import { expect, test } from 'vitest';
import type { DeployedService } from '../../../cli/lib/deploys/compose/plan/plan-types.ts';
import { plan } from './plan.ts';

const FILE = `
services:
  tv:
    image: tv
    volumes: ['/mnt/no-films:/films:ro,z', '~/music:/music', './inbox:/inbox', './scans:/scans', '/srv/no-data:/data']
    x-kith: { folders: { /scans: scans, /data: false } }
`;

async function planned(isAllowed: boolean) {
  const { services, notes } = await plan(FILE, { 'inbox/a': '' }, { allows: () => isAllowed });
  return {
    folders: services[0]?.privileges,
    volumes: services[0]?.volumes.map(({ path }) => path),
    notes: notes.map(({ text }) => text).join('\n'),
  };
}

test('absolute paths of a new project are host folders, and a copy is reported', async () => {
  const { folders, volumes, notes } = await planned(true);
  expect(folders).toMatchObject([
    { name: '/mnt/no-films', readonly: true },
    { name: '/home/nobody/music', readonly: false },
    { name: 'scans' },
  ]);
  expect(volumes).toEqual(['/inbox', '/data']);
  expect(notes).toMatch(/inbox is copied into a volume once.*\{\/inbox: true\}/);
});

test('without consent, all folders are volumes', async () => {
  const { folders, volumes, notes } = await planned(false);
  expect([folders?.length, volumes?.length]).toEqual([0, 5]);
  expect(notes).toContain('--allow folders');
});

test('reports that a read-only file of the host, such as a log, is only a copy', async () => {
  const { notes } = await plan(
    `services: { tv: { image: tv, volumes: ['${import.meta.filename}:/log:ro'] } }`,
  );
  expect(notes.map(({ text }) => text).join()).toContain('is copied at each run');
});

test("a service shares the volume that another has for a path, unless it has the host's folder", async () => {
  const file = `services:
    a: { image: a, volumes: ['/srv/shop:/data'] }
    b: { image: b, volumes: ['/srv/shop/in:/in', '/srv/shopping:/other'] }
    c: { image: c, volumes: ['/srv/shop:/data'] }`;
  const bare = { volumePaths: [], volumeKeys: [], folderPaths: [], webPort: null, plainPorts: [] };
  const deployed = new Map<string, DeployedService>([
    ['a', { ...bare, volumeKeys: ['/srv/shop'] }],
    ['c', { ...bare, folderPaths: ['/data'] }],
  ]);
  const { services } = await plan(file, {}, { deployed, allows: () => true });
  expect(services.map(({ volumes }) => volumes.map(({ path }) => path))).toEqual([['/data'], ['/in'], []]);
});
