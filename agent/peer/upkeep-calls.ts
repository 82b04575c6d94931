import { setTimeout as sleep } from 'node:timers/promises';
import { z } from 'zod';
import { PlatformError } from '../../src/errors.ts';
import type { PeerId } from '../../src/ids.ts';
import type { Collected } from '../../src/interfaces/local-peer.ts';
import type { Mesh } from '../../src/interfaces/mesh.ts';
import { askPeer, type AskingMesh } from '../lib/peer-service/ask.ts';
import { serve } from '../lib/peer-service/serve.ts';
import { anyReply, withReply, type PeerService } from '../lib/peer-service/service.ts';

/** Long enough for garbage collection to scan the disk. A drain only has to begin within this time. */
const ANSWER_MS = 60_000;
/** How long to retry: a newly started agent needs a moment to connect and serve. Both tasks are safe to repeat. */
const PATIENCE_MS = 10_000;
const AGAIN_MS = 500;

const requestShape = z.discriminatedUnion('task', [
  z.object({ task: z.literal('drain'), on: z.boolean() }),
  z.object({ task: z.literal('collect') }),
]);
const amount = z.number().min(0);
const collectedShape = z.object({ removed: amount, bytes: amount, kept: amount, keptBytes: amount });

const upkeepService: PeerService<z.infer<typeof requestShape>> = {
  name: 'upkeep',
  request: requestShape,
  reply: anyReply,
};

/** Serves admins' drain and garbage collection requests that other peers forward. */
export function serveUpkeep(
  mesh: Pick<Mesh, 'serve'>,
  {
    beginDrain,
    collect,
  }: { readonly beginDrain: (on: boolean) => void; readonly collect: () => Promise<Collected> },
): void {
  serve(mesh, upkeepService, (asked) => {
    if (asked.task === 'collect') return collect();
    beginDrain(asked.on);
    return null;
  });
}

export async function drainAt(mesh: AskingMesh, peer: PeerId, on: boolean): Promise<void> {
  await ask(mesh, peer, { task: 'drain', on }, anyReply);
}

export async function collectAt(mesh: AskingMesh, peer: PeerId): Promise<Collected> {
  return ask(mesh, peer, { task: 'collect' }, collectedShape);
}

async function ask<Reply>(
  mesh: AskingMesh,
  peer: PeerId,
  request: z.infer<typeof requestShape>,
  reply: z.ZodType<Reply>,
): Promise<Reply> {
  const until = performance.now() + PATIENCE_MS;
  for (;;) {
    try {
      return await askPeer(mesh, peer, withReply(upkeepService, reply), request, { withinMs: ANSWER_MS });
    } catch (cause) {
      if (!(cause instanceof PlatformError) || cause.code !== 'unavailable') throw cause;
      if (performance.now() > until) throw unanswered(mesh.nameOf(peer), cause);
    }
    await sleep(AGAIN_MS);
  }
}

function unanswered(name: string, cause: PlatformError): PlatformError {
  const message = `Host "${name}" is not responding, or its version of Kith only accepts this command locally`;
  return new PlatformError('unavailable', message, {
    hint: 'See `kith peers`, or run the command on that host',
    cause,
  });
}
