import { Readable } from 'node:stream';
import { expect, test } from 'vitest';
import { losesUploadedContext, serveContext } from '../../../agent/deploys/builds/images/context-server.ts';

const CONTAINERD = [['driver-type', 'io.containerd.snapshotter.v1']];

test.each([
  ['26.1.5+dfsg1', CONTAINERD, true],
  ['28.0.0', CONTAINERD, false],
  ['26.1.5+dfsg1', [['Backing Filesystem', 'extfs']], false],
  ['20.10.24', null, false],
])('knows whether Engine %s with %j must download the context', (ServerVersion, DriverStatus, loses) => {
  expect(losesUploadedContext({ ServerVersion, DriverStatus })).toBe(loses);
});

test('serves the context once, and only at its secret path', async () => {
  using server = await serveContext(Readable.from(['source']));
  expect((await fetch(new URL('/', server.url))).status).toBe(404);
  expect(await (await fetch(server.url)).text()).toBe('source');
  expect((await fetch(server.url)).status).toBe(404);
});
