import { readFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { connectEngine, isAway } from '../../../agent/lib/docker/engine.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

/** Returns the request path sent to an Engine that supports this range of API versions. */
async function askedPath(ApiVersion: string, MinAPIVersion: string): Promise<string | undefined> {
  await using temp = await tempDir();
  const paths: string[] = [];
  const server = createServer((request, response) => {
    paths.push(request.url ?? '');
    response.end(request.url?.endsWith('/version') ? JSON.stringify({ ApiVersion, MinAPIVersion }) : '{}');
  });
  const socket = join(temp.path, 'engine.sock');
  await once(server.listen(socket), 'listening');
  try {
    await (await connectEngine(`unix://${socket}`)).info();
    return paths.at(-1);
  } finally {
    server.close();
    server.closeAllConnections();
  }
}

test('negotiates an API version with old and new Engines', async () => {
  // Docker 20.10, 29, and a future version.
  expect(await askedPath('1.41', '1.12')).toBe('/v1.41/info');
  expect(await askedPath('1.52', '1.44')).toBe('/v1.44/info');
  expect(await askedPath('1.60', '1.48')).toBe('/v1.48/info');
});

test('takes a missing socket for an absent Engine, but not a missing file', async () => {
  await using dir = await tempDir();
  const path = `${dir.path}/missing`;
  expect((await once(connect(path), 'error')).map(isAway)).toEqual([true]);
  expect(await readFile(path).catch(isAway)).toBe(false);
});
