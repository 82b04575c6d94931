import { PlatformError } from '../../../src/errors.ts';
import type { PeerId, VolumeId } from '../../../src/ids.ts';
import type { View } from '../../../src/ledger/view.ts';
import { askPeer, type AskingMesh } from '../../lib/peer-service/ask.ts';
import { mirrorService, UNEXPECTED, type FeedCount } from './mirror-service.ts';

const TELL_MS = 12_000;

export async function tellCounts(
  mesh: AskingMesh,
  to: PeerId,
  counts: readonly FeedCount[],
  signal: AbortSignal,
): Promise<void> {
  let reply: unknown;
  try {
    reply = await askPeer(
      mesh,
      to,
      mirrorService,
      { do: 'count', counts },
      { withinMs: TELL_MS, signal: AbortSignal.any([signal]) },
    );
  } catch (cause) {
    if (cause instanceof PlatformError && !['unavailable', 'timeout'].includes(cause.code)) throw cause;
    throw new PlatformError('unavailable', `The host "${mesh.nameOf(to)}" does not respond`, {
      cause,
    });
  }
  if (reply === UNEXPECTED)
    throw new PlatformError('unavailable', 'The receiving host does not expect this copy of the volume');
}

/** The `resource` of a `rollbackError`, which may come from another peer. */
export const NEWER_COPY = 'newer_copy';

/** The message has the next steps, because a mirror's problem is reported without its hint. */
export function rollbackError(view: View, writer: PeerId, id: VolumeId): PlatformError {
  const app = view.apps.values().find(({ volumes }) => volumes.has(id));
  const [name, appName] = [app?.volumes.get(id)?.name ?? 'NAME', app?.name ?? 'APP'];
  const host = view.members.get(writer)?.name ?? writer;
  return new PlatformError(
    'conflict',
    `The files on "${host}" are missing or older than their live copy, as after losing a disk or restoring its image. To use the copy, stop Kith on "${host}" and run \`kith volumes:recover ${name} -a ${appName}\`. To delete the copy and lose its newer files, run \`kith volumes:replicate ${name} --off -a ${appName}\``,
    { resource: NEWER_COPY },
  );
}
