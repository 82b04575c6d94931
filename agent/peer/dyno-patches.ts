import type { WantedSlot } from '../../src/dynos/placement/types.ts';
import type { DynoId } from '../../src/ids.ts';
import type { LocalPeer } from '../../src/interfaces/local-peer.ts';
import { hasPatchWork } from '../../src/peer/patches/has-patch-work.ts';
import { NO_PATCHES, type PatchQuestion, type PatchReply } from '../../src/peer/patches/patch-work.ts';
import { stepPatches } from '../../src/peer/patches/step-patches.ts';
import { BY_KITH } from '../lib/by-kith.ts';
import { pause } from '../lib/waiting/pause.ts';
import type { PeerLoop } from './peer-loop.ts';
import type { Logger } from 'pino';
import { now } from './clock.ts';

/** Timers ignore suspends and clock changes, so the hour is checked instead of awaited. */
const LOOKS = { minMs: 200, busyMs: 500, restMs: 30_000 } as const;
const WRITE_AGAIN_MS = 10_000;

type Parts = {
  readonly loop: PeerLoop;
  readonly localPeer: Pick<LocalPeer, 'command' | 'when'>;
  readonly config: { readonly steadyMs: number };
  readonly log: Logger;
  readonly ask: (dyno: DynoId) => Promise<number | null>;
  readonly prepare: (slot: WantedSlot) => Promise<void>;
  readonly jobs: () => Promise<readonly string[]>;
};

/** Performs `stepPatches` until it has nothing left to do. */
export async function patchDynos(parts: Parts, signal: AbortSignal): Promise<void> {
  const { loop, localPeer, config, log } = parts;
  const replies: PatchReply[] = [];
  const writing = new Set<string>();
  let memory = NO_PATCHES;
  while (!signal.aborted && (memory.attempts.size > 0 || hasPatchWork(loop.state))) {
    const { state } = loop;
    const step = stepPatches(memory, replies.splice(0), { state, steadyMs: config.steadyMs }, now());
    memory = step.state;
    for (const effect of step.effects) {
      if (effect.type === 'dyno') loop.dispatch({ tag: 'dyno', dyno: effect.dyno, event: effect.event });
      else if (effect.type !== 'stack.footing')
        void replyTo(parts, effect).then((reply) => replies.push(reply));
      else if (!writing.has(effect.app)) {
        // Trials must go on while the ledger takes no writes.
        writing.add(effect.app);
        void localPeer
          .command(effect, BY_KITH)
          .catch((err: unknown) => {
            log.warn({ app: effect.app, err }, "failed to record an app's stack image");
            return pause(WRITE_AGAIN_MS, AbortSignal.any([signal]));
          })
          .finally(() => writing.delete(effect.app));
      }
    }
    await pause(LOOKS.minMs, signal);
    const isBusy = memory.isBusy || memory.asked.values().some(({ isOut }) => isOut);
    const hasNews = (): boolean =>
      replies.length > 0 || loop.state.dynos !== state.dynos || loop.state.fold.view !== state.fold.view;
    await localPeer.when(hasNews, { withinMs: isBusy ? LOOKS.busyMs : LOOKS.restMs, signal });
  }
}

/** Never rejects. */
async function replyTo({ ask, prepare, jobs, log }: Parts, question: PatchQuestion): Promise<PatchReply> {
  const { id } = question;
  try {
    if (question.type === 'ask') return { id, status: await ask(question.dyno) };
    if (question.type === 'jobs') return { id, jobs: await jobs() };
    for (const slot of question.slots) await prepare(slot);
    return { id, isPrepared: true };
  } catch (err) {
    log.warn({ step: question.type, err }, 'failed to get a dyno ready for the new stack');
    return { id };
  }
}
