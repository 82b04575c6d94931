import { writeFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { writeCaFile } from '../../cli/lib/api/ca-file.ts';
import { writeLogins } from '../../cli/lib/api/logins.ts';
import { ExportFolder } from '../../cli/lib/deploys/export/export-folder.ts';
import { putFile } from '../../cli/lib/hosts/service/put-file.ts';
import { writeWhole } from '../../cli/lib/write-whole.ts';
import { WatchedDisk } from '../helpers/watched-disk.ts';

test('an export is on the disk before it gets its name, with the files that git has written', async () => {
  const disk = new WatchedDisk();
  using folder = await ExportFolder.open(disk.at('out'));
  expect(await disk.steps(() => folder.write('data/dump', 'rows'))).toEqual([
    'mkdir out.partial-*/data',
    'write out.partial-*/data/dump',
    'sync out.partial-*/data/dump',
  ]);
  writeFileSync(folder.path('source'), 'code');
  expect(await disk.steps(() => folder.finish())).toEqual([
    'sync out.partial-*/.gitignore',
    'sync out.partial-*/source',
    'sync out.partial-*/data/dump',
    'sync out.partial-*',
    'sync out.partial-*/data',
    'rename out.partial-* out',
    'sync .',
  ]);
});

test('a download is durable', async () => {
  const disk = new WatchedDisk();
  const response = Object.assign(Readable.from([Buffer.from('rows')]), { complete: true }) as IncomingMessage;
  expect(await disk.steps(() => writeWhole(disk.at('dump'), response))).toEqual(['replace dump']);
});

test('logins, certificates and the files of the service are durable', async () => {
  const disk = new WatchedDisk({ 'kith/': '' });
  expect(
    await disk.steps(() =>
      writeLogins({ HOME: disk.dir, XDG_CONFIG_HOME: disk.dir }, { default: null, hosts: {} }),
    ),
  ).toEqual(['replace kith/hosts.json']);
  expect(await disk.steps(() => writeCaFile(disk.at('ca.pem'), '', []))).toEqual(['replace ca.pem']);
  expect(await disk.steps(() => putFile(disk.at('kith.service'), 'unit'))).toEqual(['replace kith.service']);
});
