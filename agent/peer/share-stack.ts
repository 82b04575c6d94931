import type { Logger } from 'pino';
import type { BlobId, PeerId } from '../../src/ids.ts';
import type { Blobs } from '../../src/interfaces/blobs.ts';
import type { LocalPeer } from '../../src/interfaces/local-peer.ts';
import { STACK_IMAGE } from '../../src/api/stack.ts';
import { hasOnlyNewest } from '../../src/deploys/stack/default-stack.ts';
import type { Stack } from '../../src/ledger/cluster/cluster-types.ts';
import { BY_KITH } from '../lib/by-kith.ts';
import { UNTIL_STUCK } from '../lib/chores/chore-types.ts';
import type { Chores } from '../lib/chores/chores.ts';

/** Packing the image occupies a CPU for half a minute, so it waits until well after boot. */
const FIRST_MS = 10 * 60_000;
/** Retry delay after a failure, such as a full disk. */
const AGAIN_MS = 6 * 3_600_000;
const COPIES = 2;
const COPY_MS = 30 * 60_000;

export type ShareStackParts = {
  readonly localPeer: LocalPeer;
  readonly stack: {
    share(): Promise<{ readonly arch: string; readonly blob: BlobId; readonly bytes: number } | null>;
  };
  readonly blobs: Pick<Blobs, 'replicate'>;
  /** Other peers that are alive. */
  readonly others: () => readonly PeerId[];
  readonly chores: Chores;
  readonly log: Logger;
};

/**
 * Copies a stack image that exists only in Docker into the cluster. Otherwise `docker system prune -a` would delete it
 * permanently whenever no container uses it, for example after a reboot.
 */
export function shareStack(parts: ShareStackParts): void {
  parts.chores.keep({
    name: 'share the stack image',
    isDue: () => isToShare(parts.localPeer),
    firstMs: FIRST_MS,
    everyMs: AGAIN_MS,
    retry: { firstMs: AGAIN_MS, maxMs: AGAIN_MS },
    withinMs: UNTIL_STUCK,
    run: (signal) => shareNow(parts, signal),
  });
}

/**
 * Whether the ledger has no stack for this architecture and this peer has the lowest id of those that can share one.
 */
export function isToShare(localPeer: Pick<LocalPeer, 'self' | 'view' | 'peers'>): boolean {
  const statuses = localPeer.peers();
  const arch = statuses.find(({ peer }) => peer === localPeer.self)?.facts?.arch;
  if (arch === undefined || localPeer.view().stacks.has(arch)) return false;
  const able = statuses.filter(
    ({ verdict, facts }) => verdict === 'alive' && facts?.runtime === 'docker' && facts.arch === arch,
  );
  // Other peers may run on the newest stack alone, and have nothing to share.
  if (hasOnlyNewest(localPeer.view(), arch)) return able.some(({ peer }) => peer === localPeer.self);
  const [first] = able.map(({ peer }) => peer).sort();
  return first === localPeer.self;
}

export async function shareNow(parts: ShareStackParts, signal?: AbortSignal): Promise<void> {
  const { localPeer, stack, log } = parts;
  const shared = await stack.share();
  // A stack may have been imported in the meantime.
  if (shared === null || localPeer.view().stacks.has(shared.arch)) return;
  log.info("sharing this host's stack image because the cluster has none for this architecture");
  await publishStack(parts, { name: STACK_IMAGE, ...shared }, signal);
}

/** Records a local blob as a stack image, and copies it to other peers. */
export async function publishStack(
  parts: ShareStackParts,
  image: Omit<Stack, 'setAt'>,
  closing?: AbortSignal,
): Promise<void> {
  await parts.localPeer.command({ type: 'stack.set', ...image }, BY_KITH);
  await spreadStack(parts, image.blob, closing);
}

export async function spreadStack(
  { blobs, others }: ShareStackParts,
  blob: BlobId,
  closing?: AbortSignal,
): Promise<void> {
  const to = others();
  const signal = AbortSignal.any([AbortSignal.timeout(COPY_MS), closing ?? []].flat());
  if (to.length > 0) await blobs.replicate(blob, to, COPIES, signal);
}
