import { randomBytes } from 'node:crypto';
import { dequal } from 'dequal';
import { describeProgress } from '../../../src/api/survival/describe-live-copy.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { BlobId, PeerId } from '../../../src/ids.ts';
import type { MoveFeed } from '../../../src/interfaces/mirrors.ts';
import type { VolumeRef } from '../../../src/interfaces/volumes.ts';
import { mirrorOf } from '../../../src/ledger/volumes/holders.ts';
import { blobsToRun } from '../../../src/peer/mirror-moves.ts';
import { mustBeMovable } from '../../../src/data/volumes/move-rules.ts';
import { PauseError } from '../../../src/interfaces/pause-error.ts';
import { BY_KITH } from '../../lib/by-kith.ts';
import { pause } from '../../lib/waiting/pause.ts';
import type { VolumeWork, VolumeWorkParts } from './volume-work.ts';
import { verifySource, verifyTarget } from './verify-move.ts';
import { formatSize } from '../../../src/lib/text/format-size.ts';

/** After a round this short, little is left for the one with stopped dynos. */
const SHORT_MS = 700;
const ROUNDS_MAX = 10;
/** Rounds that shrink less than this have reached the rate at which the app writes. */
const SHRINK_MIN = 0.8;
/** Failures in a row that sent nothing. A slow link may break many times during a large move. */
const ATTEMPTS = 5;
const ATTEMPTS_MAX = 100;
/** The app is down meanwhile. */
const STOPPED_ATTEMPTS = 3;
const PAUSE_ATTEMPTS = 2;
const AGAIN_MS = 2_000;
const SAY_MS = 250;

type Rounds = Pick<MoveFeed, 'round' | 'sentBytes'>;

/**
 * Copies volumes to `to` while their dynos run, then stops those for one last round and hands all volumes over.
 * @param refs sorted by volume
 */
export async function moveLive(
  workParts: VolumeWorkParts,
  work: VolumeWork,
  refs: readonly VolumeRef[],
  to: PeerId,
  mustBeDue?: () => Promise<void>,
): Promise<void> {
  const { localPeer, mirrors, closing } = workParts;
  const parts = refs.map((ref) => {
    const { volume } = work.must(ref);
    const mirror = mirrorOf(volume);
    return {
      ...ref,
      source: volume.place.copy,
      copy: mirror?.peer === to ? mirror.copy : randomBytes(8).toString('hex'),
    };
  });
  for (const part of parts) await verifySource(workParts, work, part);
  await using feed = mirrors.feed(
    to,
    parts.map(({ volume, source, copy }) => ({ volume, source, copy })),
  );
  const say = (doing: string): void => {
    for (const { volume } of refs) work.say(volume, doing);
  };
  const prepare = (): Promise<unknown> =>
    Promise.all(refs.slice(0, 1).map((ref) => mirrors.prepare(ref, to)));
  const arch = localPeer.peers().find(({ peer }) => peer === to)?.facts?.arch;
  const needed = (): readonly BlobId[] =>
    refs.flatMap((ref) => blobsToRun(localPeer.view(), work.must(ref), arch));
  const neededAtStart = needed();
  let hasInstant: boolean;
  {
    say('copying');
    using _ = setInterval(() => {
      const progress = feed.progress();
      say(`copying, ${progress ? describeProgress(progress) : formatSize(feed.sentBytes())}`);
    }, SAY_MS);
    hasInstant = await copyAhead(feed, prepare(), closing);
  }
  const startedAt = performance.now();
  if (hasInstant) await Promise.all(parts.map((part) => verifyTarget(workParts, work, part)));
  // A deploy during a long copy brings another slug.
  if (!dequal(needed(), neededAtStart)) await prepare();
  // What a job writes meanwhile is sent while the app still runs.
  using _ = await work.withoutJobs(refs);
  if (performance.now() - startedAt > SHORT_MS) await copyAhead(feed, Promise.resolve(), closing);
  await mustBeDue?.();
  // Mounts and formations may have changed during a long copy.
  const along = refs.map(({ volume }) => volume);
  for (const { app, volume } of refs.map((ref) => work.must(ref)))
    mustBeMovable(localPeer.view(), app, volume, along);
  await work.heldTogether(refs, 'move', async (holdOf) => {
    say('sending the last changes');
    await persist(feed, true, closing);
    const handed = parts.map((part) => ({
      ...part,
      hold: holdOf(part),
      handover: { cause: 'switch' } as const,
    }));
    await localPeer.command({ type: 'volume.handOver', to, parts: handed }, BY_KITH);
  });
}

/** Sends all that it can while the dynos run. If they cannot be paused, the rest waits until they have stopped, and the result is false. */
export async function copyAhead(
  feed: Rounds,
  prepared: Promise<unknown>,
  closing: AbortSignal,
): Promise<boolean> {
  try {
    await Promise.all([persist(feed, false, closing), prepared]);
    await catchUp(feed, closing);
    return true;
  } catch (error) {
    if (!(error instanceof PauseError)) throw error;
    await prepared;
    return false;
  }
}

async function catchUp(feed: Rounds, closing: AbortSignal): Promise<void> {
  let lastMs = Infinity;
  for (let round = 0; round < ROUNDS_MAX; round += 1) {
    const startedAt = performance.now();
    await persist(feed, false, closing);
    const tookMs = performance.now() - startedAt;
    if (tookMs <= SHORT_MS || tookMs > lastMs * SHRINK_MIN) return;
    lastMs = tookMs;
  }
}

/** Sends one round, and resumes it after a broken link. */
async function persist(feed: Rounds, isStopped: boolean, closing: AbortSignal): Promise<void> {
  let [fruitless, unpaused] = [0, 0];
  for (let attempt = 1; ; attempt += 1) {
    try {
      return await feed.round(isStopped);
    } catch (error) {
      fruitless = feed.sentBytes() > 0 ? 0 : fruitless + 1;
      unpaused = error instanceof PauseError ? unpaused + 1 : 0;
      const isBroken = error instanceof PlatformError && error.code === 'unavailable';
      const mayPass = unpaused > 0 ? unpaused < PAUSE_ATTEMPTS : isBroken && fruitless < ATTEMPTS;
      if (!mayPass || closing.aborted || attempt === (isStopped ? STOPPED_ATTEMPTS : ATTEMPTS_MAX))
        throw error;
    }
    await pause(AGAIN_MS, closing);
  }
}
