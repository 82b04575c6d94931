import { Readable } from 'node:stream';
import type { BlobId, PeerId } from '../../../src/ids.ts';
import type { Blobs } from '../../../src/interfaces/blobs.ts';
import type { BuildOutcome, AnyBuildRequest } from '../../../src/interfaces/builds.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import type { OutputLog } from '../lib/output-log.ts';
import { PlatformError } from '../../../src/errors.ts';
import { givenField } from '../../../src/ledger/given.ts';

export type EndedBuild = {
  readonly request: AnyBuildRequest;
  readonly startedAt: number;
  readonly output: OutputLog;
  readonly buildpacks: readonly string[];
  readonly outcome: BuildOutcome;
};

const COPIES_ELSEWHERE = 2;
const REPLICATE_MS = 10_000;

/** Records a finished build in the ledger, and replicates its output as a blob. */
export async function recordBuild(
  parts: {
    readonly localPeer: Pick<LocalPeer, 'command'>;
    readonly blobs: Blobs;
    readonly peersForReplication: () => readonly PeerId[];
  },
  { request, startedAt, output, buildpacks, outcome }: EndedBuild,
): Promise<void> {
  const id = await storeOutput(parts.blobs, output);
  if (id !== null)
    await parts.blobs.replicate(
      id,
      parts.peersForReplication(),
      COPIES_ELSEWHERE,
      AbortSignal.timeout(REPLICATE_MS),
    );
  await parts.localPeer.command(
    {
      type: 'build.record',
      app: request.app,
      build: request.build,
      status: outcome.status,
      commit: request.version,
      buildpacks,
      output: id,
      release: outcome.status === 'succeeded' ? outcome.release : null,
      startedAt,
      ...givenField(request.given),
    },
    // The request id already belongs to the release.
    { user: request.user, request: null, act: request.act },
  );
}

/** Null if the disk is too full for blobs. The ledger needs far less room, so the build can still be recorded. */
async function storeOutput(blobs: Blobs, output: OutputLog): Promise<BlobId | null> {
  try {
    return (await blobs.write(Readable.from([output.bytes()]))).id;
  } catch (error) {
    if (error instanceof PlatformError && error.code === 'disk_full') return null;
    throw error;
  }
}
