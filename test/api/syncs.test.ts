/* An upload reaches other hosts before anything relies on it, and a failed one removes no blob that is in use. */
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { pack } from 'tar-stream';
import { expect, onTestFinished, test, vi } from 'vitest';
import { FORMAT } from '../../src/ledger/format.ts';
import { digestOf, makeImage } from '../helpers/images.ts';
import { blobId, testSigner } from '../ledger/builders.ts';
import { peerFacts } from '../dynos/placement/builders.ts';
import { at, startApi } from './harness.ts';
import { SLUG } from './slug.ts';

async function twoHosts() {
  const api = await startApi();
  onTestFinished(async () => await api[Symbol.asyncDispose]());
  await api.deployedApp();
  const { peer } = testSigner(1);
  api.localPeer.statuses.push({ peer, verdict: 'alive', facts: peerFacts(peer, { format: FORMAT }) });
  const command = vi.spyOn(api.localPeer, 'command');
  /** For each finished copy, the commands that came before it. */
  const copies: string[][] = [];
  const replicate = async (_id: string, to: readonly string[], count: number) => {
    // A route that does not wait has answered by the end of another request.
    await api.call('GET', '/account');
    if (to.includes(peer) && count > 0) copies.push(command.mock.calls.map(([{ type }]) => type));
    return to;
  };
  Object.assign(api.blobs, { replicate });
  const send = async (method: string, path: string, body: Buffer | string) => {
    const headers = { authorization: `Bearer ${api.token}` };
    return (await fetch(new URL(path, api.url), { method, headers, body: new Uint8Array(Buffer.from(body)) }))
      .status;
  };
  const sendSlug = async () => {
    const { body } = await api.call('POST', '/apps/blog/slugs', { process_types: { web: 'run' } });
    return send('PUT', at(body, 'blob', 'url'), 'a tar ball');
  };
  return { api, command, copies, send, sendSlug };
}

test('an uploaded slug is copied before it is recorded', async () => {
  const { copies, sendSlug } = await twoHosts();
  expect([await sendSlug(), copies]).toEqual([200, [[]]]);
});

test("a setup's source is copied before it is recorded", async () => {
  const { api, copies, send } = await twoHosts();
  const url = at((await api.call('POST', '/sources')).body, 'source_blob', 'put_url');
  await send('PUT', url, 'a tar ball');
  expect([(await api.call('POST', '/app-setups', { source_blob: { url } })).status, copies]).toEqual([
    202,
    [[]],
  ]);
});

test('a slug from another cluster is released only once it is complete and copied', async () => {
  const { copies, send } = await twoHosts();
  const transfer = async (content: string) => {
    const archive = pack();
    archive.entry({ name: 'slug.json' }, JSON.stringify({ ...SLUG, id: blobId('slug') }));
    archive.entry({ name: blobId('slug') }, content);
    archive.finalize();
    return send('PUT', '/kith/slug-transfers/blog', await buffer(Readable.from(archive)));
  };
  expect([await transfer('damaged'), await transfer('slug'), copies]).toEqual([422, 200, [[]]]);
});

test('all blobs of a pushed image are copied before the answer', async () => {
  const { copies, send } = await twoHosts();
  const { config, layers, manifest } = await makeImage({ isBare: true, files: { text: 'one' } });
  for (const blob of [config, ...layers])
    await send('POST', `/v2/blog/web/blobs/uploads/?digest=${digestOf(blob)}`, blob);
  expect([await send('PUT', '/v2/blog/web/manifests/latest', manifest), copies.length]).toEqual([
    201,
    2 + layers.length,
  ]);
});

test('a failed upload keeps a recorded slug or stack with the same bytes', async () => {
  const { api, command, copies, send, sendSlug } = await twoHosts();
  const sendBoth = async () => [await sendSlug(), await send('PUT', '/kith/stacks/auto', 'a stack')];
  expect(await sendBoth()).toEqual([200, 201]);
  // A stack is copied in the background.
  await expect.poll(() => copies.length).toBe(2);
  command.mockRejectedValue(new Error('The write failed'));
  expect([await sendBoth(), api.blobs.list().length]).toEqual([[500, 500], 2]);
});
