import { expect, test } from 'vitest';
import { withFolders } from '../../../agent/dynos/runtimes/docker/folder-mounts.ts';
import { mustBeUsableFolders } from '../../../src/dynos/folders/mount-rules.ts';

const place = { realPath: '/usr/share' };
const privileges = (readonly: boolean) =>
  [{ kind: 'folder', name: 'share', path: '/data', readonly }] as const;

test('a folder of the system is granted only for reading', () => {
  const view = { folders: new Map([['share', new Map([['attic', place]])]]) } as never;
  mustBeUsableFolders(view, [], privileges(true));
  expect(() => mustBeUsableFolders(view, [], privileges(false))).toThrow('belongs to the system');
});

test('a folder is granted only if one of its hosts has Docker', () => {
  const view = { folders: new Map([['share', new Map([['attic', place]])]]) } as never;
  const grant = (runtime: string) =>
    mustBeUsableFolders(
      view,
      [{ peer: 'attic', facts: { name: 'attic', runtime } }] as never,
      privileges(true),
    );
  grant('docker');
  expect(() => grant('process')).toThrow('needs Docker');
});

test('a folder that leads into the system at the start of a dyno is mounted only for reading', async () => {
  const mount = (readonly: boolean) =>
    withFolders(
      {},
      { container: { privileges: privileges(readonly) } } as never,
      { folders: { mustFind: async () => ({ place }) } } as never,
    );
  expect((await mount(true)).HostConfig?.Mounts).toMatchObject([{ ReadOnly: true }]);
  await expect(mount(false)).rejects.toThrow('belongs to the system');
});
