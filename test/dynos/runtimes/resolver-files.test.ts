// @module-tag bubblewrap
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdir, readFile, realpath, writeFile } from 'node:fs/promises';
import { expect, onTestFinished, test } from 'vitest';
import type { DynoRecord } from '../../../agent/dynos/runtimes/keeper/protocol.ts';
import { HOST_RESOLVER, type DynoFiles } from '../../../agent/dynos/runtimes/process/dyno-files.ts';
import { ResolverFiles } from '../../../agent/dynos/runtimes/process/resolver-files.ts';
import { testChores } from '../../helpers/chores.ts';
import { eventually } from '../../helpers/eventually.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

const FORMER = 'nameserver 192.0.2.77\n';

test("updates a dyno's name servers, and names the apps whose older dynos cannot follow", async () => {
  await using dir = await tempDir('kith-resolvers-');
  await mkdir(`${dir.path}/new`);
  await Promise.all(['former', 'new/resolv.conf'].map((name) => writeFile(`${dir.path}/${name}`, FORMER)));
  const mounts = ['--dev-bind', '/', '/', '--ro-bind', `${dir.path}/former`, await realpath(HOST_RESOLVER)];
  using sandbox = spawn('bwrap', ['--die-with-parent', ...mounts, 'sh', '-c', 'echo; exec cat']);
  await once(sandbox.stdout, 'data');
  const records = ['old', 'one-off', 'new'].map(
    (dyno) => ({ dyno, pid: sandbox.pid, containment: { tag: 'namespace' } }) as DynoRecord,
  );
  const closer = new AbortController();
  onTestFinished(() => closer.abort());
  const files = new ResolverFiles(
    { running: () => records, filesOf: (dyno) => ({ etc: `${dir.path}/${dyno}` }) as DynoFiles },
    testChores({ closing: closer.signal }),
  );

  const apps: Record<string, string> = { old: 'blog', new: 'shop' };
  expect(files.examine('attic', (dyno) => apps[dyno])).toMatchObject([
    { id: 'dyno_name_servers_old', hint: 'Restart them once: kith ps:restart -a blog' },
  ]);
  const current = await readFile(HOST_RESOLVER, 'utf8');
  await eventually(async () => (await readFile(`${dir.path}/new/resolv.conf`, 'utf8')) === current);
});
