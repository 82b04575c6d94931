import { PassThrough } from 'node:stream';
import { expect, test } from 'vitest';
import {
  serveOneOffs,
  startOnFirst,
  type RemoteRequest,
} from '../../../agent/dynos/one-offs/remote-one-offs.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { DynoId, PeerId, ReleaseId } from '../../../src/ids.ts';
import type { OneOff } from '../../../src/interfaces/local-peer.ts';
import { eventually } from '../../helpers/eventually.ts';
import { MemoryNetwork } from '../../helpers/memory-mesh.ts';
import { APP_ID } from '../../api/resources/builders.ts';

const REQUEST: RemoteRequest = {
  app: APP_ID,
  release: 'r1' as ReleaseId,
  size: 'Basic',
  request: { app: APP_ID, command: 'ls', env: {}, size: null, attach: null, type: 'job', ttlMs: 60_000 },
};

/** Three peers: the first sends requests to the other two. */
function openPeers() {
  const network = new MemoryNetwork();
  const [ash, birch, cedar] = ['ash', 'birch', 'cedar'].map((name) => network.add(name)) as [
    ReturnType<MemoryNetwork['add']>,
    ReturnType<MemoryNetwork['add']>,
    ReturnType<MemoryNetwork['add']>,
  ];
  const asked: string[] = [];
  const made = (peer: PeerId): OneOff => {
    asked.push(peer);
    return { dyno: 'd' as DynoId, name: 'job.1', peer, release: REQUEST.release, attach: null };
  };
  return { network, ash, birch, cedar, asked, made };
}

test('skips an unreachable peer for the next one, remote or local', async () => {
  const { network, ash, birch, cedar, asked, made } = openPeers();
  const got: RemoteRequest[] = [];
  serveOneOffs(cedar, async (request) => {
    got.push(request);
    return made(cedar.self);
  });
  network.cut(ash.self, birch.self);
  const here = async (): Promise<OneOff> => made(ash.self);
  const peers = [birch.self, cedar.self, ash.self];
  expect(await startOnFirst(ash, peers, REQUEST, here)).toMatchObject({ peer: 'cedar', name: 'job.1' });
  expect(got).toEqual([REQUEST]);
  network.cut(ash.self, cedar.self);
  expect(await startOnFirst(ash, peers, REQUEST, here)).toMatchObject({ peer: 'ash' });
  expect(asked).toEqual(['cedar', 'ash']);
  await expect(startOnFirst(ash, [birch.self], REQUEST, here)).rejects.toThrow('Cannot reach host "birch"');
});

test('tries no other peer once one has received the request, even if it fails', async () => {
  const { ash, birch, cedar, asked, made } = openPeers();
  serveOneOffs(birch, async () => {
    throw new PlatformError('disk_full', 'Cannot unpack it here');
  });
  serveOneOffs(cedar, async () => made(cedar.self));
  const here = async (): Promise<OneOff> => made(ash.self);
  await expect(startOnFirst(ash, [birch.self, cedar.self], REQUEST, here)).rejects.toThrow(
    'Cannot unpack it',
  );
  expect(asked).toEqual([]);
});

test('stops a dyno if the requesting peer disconnected during the start', async () => {
  const { ash, birch, made } = openPeers();
  const attach = new PassThrough();
  const { promise: isGone, resolve: go } = Promise.withResolvers<void>();
  let isAsked = false;
  serveOneOffs(birch, async () => {
    isAsked = true;
    await isGone;
    return { ...made(birch.self), attach };
  });
  const channel = await ash.open(birch.self, 'one-off', AbortSignal.timeout(60_000));
  channel.on('error', () => undefined);
  channel.write(
    `${JSON.stringify({ ...REQUEST, request: { ...REQUEST.request, attach: { tty: null } } })}\n`,
  );
  await eventually(() => isAsked);
  channel.destroy();
  go();
  await eventually(() => attach.destroyed);
});
