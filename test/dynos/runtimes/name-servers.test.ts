import { writeFile } from 'node:fs/promises';
import { expect, test } from 'vitest';
import {
  hostNameServers,
  hostResolver,
  upstreamServers,
} from '../../../agent/dynos/runtimes/docker/networks/name-servers.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

test('reads name servers from all files, excluding loopback addresses', async () => {
  await using dir = await tempDir('kith-dns-');
  const files = [`${dir.path}/a`, `${dir.path}/none`, `${dir.path}/b`];
  await writeFile(
    `${dir.path}/a`,
    'search home\nnameserver 127.0.0.53\nnameserver 192.0.2.2\nnameserver ::1\n',
  );
  await writeFile(`${dir.path}/b`, '# nameserver 192.0.2.9\nnameserver 192.0.2.1\nnameserver 192.0.2.2\n');
  expect(hostNameServers(files)).toEqual(['192.0.2.1', '192.0.2.2']);
});

test.each([
  ['192.0.2.2 192.0.2.1', {}, { onHost: null, reachable: ['192.0.2.2', '192.0.2.1'] }],
  ['127.0.0.53 192.0.2.1', {}, { onHost: '127.0.0.53', reachable: ['192.0.2.1'] }],
  ['127.0.0.53', { dns: ['192.0.2.9'] }, { onHost: null, reachable: ['192.0.2.9'] }],
])("finds Docker's upstream servers from %s and the settings %j", async (servers, settings, found) => {
  await using dir = await tempDir('kith-dns-');
  await writeFile(`${dir.path}/resolv.conf`, servers.replaceAll(/(\S+) ?/g, 'nameserver $1\n'));
  await writeFile(`${dir.path}/daemon.json`, JSON.stringify(settings));
  expect(upstreamServers(hostResolver([`${dir.path}/resolv.conf`], `${dir.path}/daemon.json`))).toEqual(
    found,
  );
});
