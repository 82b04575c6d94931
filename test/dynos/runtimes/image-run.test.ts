import { execFileSync } from 'node:child_process';
import { chmod, chown, mkdir, readdir, stat, writeFile } from 'node:fs/promises';
import { userInfo } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { ImageFiles } from '../../../agent/dynos/runtimes/docker/images/image-files.ts';
import { imageUserOf } from '../../../agent/dynos/runtimes/docker/images/image-run.ts';
import { ImageVolumes } from '../../../agent/dynos/runtimes/docker/images/image-volumes.ts';
import { unitText } from '../../../cli/lib/hosts/service/unit.ts';
import { exposedPort, unkeptVolumes } from '../../../src/dynos/containers/image-defaults.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

const keyed = (keys: string) => Object.fromEntries(keys.split(' ').map((key) => [key, {}]));
const ACCOUNTS = {
  text: async (path: string) =>
    path === '/etc/passwd' ? 'toor:x:0:0::/:\napp:x:999:998::/:\n' : 'staff:x:50:\n',
};

test.for([
  ['22/tcp 3000/tcp', true, 3000],
  ['53/tcp 53/udp 80/tcp 443/tcp', true, 80],
  ['1025/tcp 1110/tcp 8025/tcp', true, 8025],
  ['33060/tcp 3306', false, 3306],
  ['51820/udp', true, null],
] as const)('chooses the main port of %s', ([ports, isWeb, port]) => {
  expect(exposedPort({ ExposedPorts: keyed(ports) }, isWeb)).toBe(port);
});

test('a VOLUME is kept only by a mount at exactly its path', () => {
  expect(unkeptVolumes({ Volumes: keyed('/data/ /srv/db /tmp') }, ['/data', '/srv'])).toEqual(['/srv/db']);
});

test.for([
  ['', false, '61000:61000'],
  ['00:5', false, '61000:61000'],
  ['toor', false, '61000:61000'],
  ['', true, '0'],
  ['app', true, '999'],
  ['app:staff', false, '999:50'],
  ['1234', false, '1234'],
] as const)('USER "%s" with root=%s runs as %s', async ([User, mayBeRoot, text]) => {
  expect(await imageUserOf({ isPulled: true, mayBeRoot, files: [] }, { User }, ACCOUNTS)).toMatchObject({
    text,
  });
});

test('finishes seeding a volume after an interruption', { tags: ['root'] }, async () => {
  await using dir = await tempDir();
  const source = join(dir.path, 'volume');
  for (const path of [`${source}/moved`, `${source}.seed/left`]) await mkdir(path, { recursive: true });
  await new ImageVolumes().prepare({ source, path: '/data' }, {} as ImageFiles, userInfo());
  expect(await readdir(source)).toEqual(['left', 'moved']);
  expect(await readdir(dir.path)).toEqual(['volume']);
});

test(
  "unpacking with the service's rights keeps owners and clears setuid bits",
  { tags: ['root'] },
  async () => {
    await using from = await tempDir();
    await using to = await tempDir();
    await writeFile(join(from.path, 'tool'), '', { mode: 0o4755 });
    await chown(from.path, 999, 998);
    await chmod(from.path, 0o2700);
    const granted = /AmbientCapabilities=(CAP_CHOWN.*)/.exec(unitText({ hasDocker: true }))?.[1] ?? '';
    const caps = granted.replaceAll('CAP_', '+').replaceAll(' ', ',').toLowerCase();
    const rights = [
      '--reuid=65534',
      '--regid=65534',
      '--clear-groups',
      `--inh-caps=${caps}`,
      `--ambient-caps=${caps}`,
    ];
    const module = new URL('../../../agent/lib/archives/folder-tar.ts', import.meta.url).href;
    const script = `import('${module}').then((tar) => tar.unpackFolder([process.stdin], '${to.path}'))`;
    execFileSync('setpriv', [...rights, process.execPath, '-e', script], {
      input: execFileSync('tar', ['-cC', from.path, '.']),
    });
    expect(await stat(to.path)).toMatchObject({ uid: 999, gid: 998, mode: 0o42700 });
    expect(await stat(join(to.path, 'tool'))).toMatchObject({ uid: 0, mode: 0o100755 });
  },
);
