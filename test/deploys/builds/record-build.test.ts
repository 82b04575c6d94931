import { pino } from 'pino';
import { expect, test, vi } from 'vitest';
import { openBlobs } from '../../../agent/hosts/blobs/blob-store.ts';
import { recordBuild, type EndedBuild } from '../../../agent/deploys/builds/record-build.ts';
import { MemoryMesh } from '../../hosts/blobs/memory-mesh.ts';
import { tempDir } from '../../helpers/temp-dir.ts';

test('records a failed build without its output if the disk is too full for blobs', async () => {
  await using dir = await tempDir();
  const mesh = new MemoryMesh().peer('a');
  await using blobs = await openBlobs({
    dir: dir.path,
    mesh,
    log: pino({ enabled: false }),
    freeBytesMin: Infinity,
  });
  const command = vi.fn();
  const build = { request: {}, output: { bytes: () => Buffer.from('x') }, outcome: { status: 'failed' } };
  await recordBuild(
    { localPeer: { command }, blobs, peersForReplication: () => [] },
    build as unknown as EndedBuild,
  );
  expect(command.mock.calls[0]?.[0]).toMatchObject({ status: 'failed', output: null });
});
