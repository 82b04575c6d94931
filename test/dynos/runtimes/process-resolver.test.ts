import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { onTestFinished, test } from 'vitest';
import type { DynoRecord } from '../../../agent/dynos/runtimes/keeper/protocol.ts';
import { HOST_RESOLVER, type DynoFiles } from '../../../agent/dynos/runtimes/process/dyno-files.ts';
import { followResolver } from '../../../agent/dynos/runtimes/process/follow-resolver.ts';
import { testChores } from '../../helpers/chores.ts';
import { eventually } from '../../helpers/eventually.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

const FORMER = 'nameserver 192.0.2.77\n';

test("updates a dyno's name servers", async () => {
  await using dir = await tempDir('kith-resolvers-');
  await mkdir(`${dir.path}/new`);
  await writeFile(`${dir.path}/new/resolv.conf`, FORMER);
  const records = ['without-copy', 'new'].map((dyno) => ({ dyno }) as DynoRecord);
  const closer = new AbortController();
  onTestFinished(() => closer.abort());
  followResolver(
    { running: () => records, filesOf: (dyno) => ({ etc: `${dir.path}/${dyno}` }) as DynoFiles },
    testChores({ closing: closer.signal }),
  );
  const current = await readFile(HOST_RESOLVER, 'utf8');
  await eventually(async () => (await readFile(`${dir.path}/new/resolv.conf`, 'utf8')) === current);
});
