import { expect, test } from 'vitest';
import { plan } from './plan.ts';

const FILE = `
services:
  tv:
    image: tv
    volumes: ['/mnt/no-films:/films:ro,z', '~/music:/music', './inbox:/inbox', './scans:/scans', '/srv/no-data:/data']
    x-kith: { folders: { /scans: scans, /data: false } }
`;

async function planned(isLegacy: boolean, isAllowed: boolean) {
  const { services, notes } = await plan(FILE, { 'inbox/a': '' }, { isLegacy, allows: () => isAllowed });
  return {
    folders: services[0]?.privileges,
    volumes: services[0]?.volumes.map(({ path }) => path),
    notes: notes.map(({ text }) => text).join('\n'),
  };
}

test('absolute paths of a new project are host folders, and a copy is reported', async () => {
  const { folders, volumes, notes } = await planned(false, true);
  expect(folders).toMatchObject([
    { name: '/mnt/no-films', readonly: true },
    { name: '/home/nobody/music', readonly: false },
    { name: 'scans' },
  ]);
  expect(volumes).toEqual(['/inbox', '/data']);
  expect(notes).toMatch(/inbox is copied into a volume once.*\{\/inbox: true\}/);
});

test('an existing project gets only the folders that x-kith names', async () => {
  expect((await planned(true, true)).folders).toMatchObject([{ name: 'scans' }]);
});

test('without consent, all folders are volumes', async () => {
  const { folders, volumes, notes } = await planned(false, false);
  expect([folders?.length, volumes?.length]).toEqual([0, 5]);
  expect(notes).toContain('--allow folders');
});

test('reports that a read-only file of the host, such as a log, is only a copy', async () => {
  const { notes } = await plan(
    `services: { tv: { image: tv, volumes: ['${import.meta.filename}:/log:ro'] } }`,
  );
  expect(notes.map(({ text }) => text).join()).toContain('is copied at each run');
});
