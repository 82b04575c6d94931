import { readFile, realpath, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Readable } from 'node:stream';
import type { BlobId } from '../../../src/ids.ts';
import type { Blobs } from '../../../src/interfaces/blobs.ts';
import type { StackKeeper } from '../../deploys/stack/stack-keeper.ts';
import { ImageComparer } from '../../dynos/runtimes/docker/images/image-comparer.ts';
import { ownedBy, peerHash } from '../../dynos/runtimes/docker/labels.ts';
import { lastRuntime } from '../../dynos/runtimes/last-runtime.ts';
import { readZstd } from '../../lib/archives/zstd-files.ts';
import { findEngine } from '../../lib/docker/engine.ts';
import { StackEngine } from '../../lib/docker/stack-engine.ts';
import { unlessAborted } from '../../lib/waiting/unless-aborted.ts';
import { thisMoment } from '../../monitoring/lib/this-moment.ts';
import type { AgentContext } from '../context.ts';

/**
 * For a Docker runtime that has failed to open. If the stack is damaged, this unpacks it again. The host would otherwise
 * run processes for good, which cannot run images.
 * @returns whether another attempt may succeed
 */
export async function mendStack(context: AgentContext, stack: StackKeeper, blobs: Blobs): Promise<boolean> {
  const { dir, stopping, log } = context;
  const engine = await findEngine();
  const { present, image, blob } = await stack.status();
  if (engine === null || !present) return false;
  const [stacks, peer] = [new StackEngine(engine), peerHash(await realpath(dir.path))];
  let why = await stacks.discardIfUnusable(image, ownedBy(peer, 'image'));
  if (why === null && blob !== null && blobs.has(blob as BlobId) && (await isSuspect(dir.path, blob))) {
    const file = { id: blob as BlobId, path: blobs.path(blob as BlobId) };
    const comparison = { image, blobs: [file], tarOf: () => (): Readable => readZstd(file.path) };
    why = await new ImageComparer({ engine, peer, closing: stopping }).whyAltered(comparison);
    await (why === null
      ? writeFile(recordOf(dir.path), `${blob} ${thisMoment().boot}`)
      : stacks.discard(blob));
  }
  if (why === null) return false;
  log.warn({ image, why }, 'the stack in Docker is damaged; unpacking it again');
  await unlessAborted(stack.prepare(blob === null ? null : { blob: blob as BlobId }), stopping);
  return true;
}

/** An Engine that never works for another reason must not cost a reading of the whole stack at each start. */
async function isSuspect(dir: string, blob: string): Promise<boolean> {
  const compared = await readFile(recordOf(dir), 'utf8').catch(() => '');
  if (!compared.startsWith(`${blob} `)) return true;
  return compared !== `${blob} ${thisMoment().boot}` && (await lastRuntime(dir)) === 'docker';
}

function recordOf(dir: string): string {
  return join(dir, 'stack-compared');
}
