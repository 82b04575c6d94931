import type { Logger } from 'pino';
import type { View } from '../../src/ledger/view.ts';
import type { LocalPeer } from '../../src/interfaces/local-peer.ts';
import type { Runtime } from '../../src/interfaces/runtime.ts';
import type { Tasks } from '../lib/waiting/tasks.ts';
import type { PeerLoop } from './peer-loop.ts';
import { UNTIL_STUCK } from '../lib/chores/chore-types.ts';
import type { Chores } from '../lib/chores/chores.ts';
import type { BlobId } from '../../src/ids.ts';

/** `docker system prune -a` removes the image if no container uses it. */
const AGAIN_MS = 60_000;

type Keeper = {
  readonly image: string;
  obtainable(view: View): BlobId | null;
  install(blob: BlobId): Promise<boolean>;
};

export type FollowStackParts = {
  readonly stacks: { neededIn(view: View): readonly Keeper[] };
  readonly choice: 'auto' | 'docker' | 'process';
  readonly runtime: Runtime;
  readonly localPeer: LocalPeer;
  readonly loop: PeerLoop;
  readonly builds: { readonly isBusy: boolean };
  readonly tasks: Tasks;
  readonly chores: Chores;
  readonly log: Logger;
  readonly startOver: () => void;
};

/**
 * Keeps the Engine's stack image in sync with the ledger. An agent that fell back to the process runtime for lack of
 * the image restarts with containers when the image arrives. If the agent is busy, it switches at its next start.
 */
export function followStack(parts: FollowStackParts): void {
  const { stacks, choice, runtime, localPeer, loop, chores, log } = parts;
  if (choice === 'process') return;
  const onReady = (): void => {
    if (choice !== 'auto' || runtime.kind !== 'process') return;
    // agent/boot/stacks/follow-order.ts then makes the switch.
    if (localPeer.view().stackOrder !== null) return;
    if (loop.state.dynos.size > 0 || isWorking(parts)) {
      log.info('stack image received; dynos will run in containers after the next agent restart');
      return;
    }
    restartWithContainers(parts);
  };
  const due = (): { readonly keeper: Keeper; readonly blob: BlobId }[] =>
    stacks.neededIn(localPeer.view()).flatMap((keeper) => {
      const blob = keeper.obtainable(localPeer.view());
      return blob === null ? [] : { keeper, blob };
    });
  chores.keepEach({
    name: 'install the stack',
    due,
    watch: () => due().map(({ blob }) => blob),
    workOf: ({ keeper }) => ({ kind: 'stack', key: keeper.image }),
    inputsOf: ({ blob }) => [blob],
    everyMs: AGAIN_MS,
    retry: { firstMs: AGAIN_MS / 4, maxMs: AGAIN_MS },
    withinMs: UNTIL_STUCK,
    async run({ keeper, blob }) {
      if (await keeper.install(blob)) onReady();
    },
  });
}

/** Only for a host without dynos. */
export function restartWithContainers(parts: Omit<FollowStackParts, 'stacks' | 'choice'>): void {
  const { runtime, loop, tasks, log, startOver } = parts;
  log.info('restarting to run dynos in containers');
  // Another reason would tell waiting builds that the stack has come.
  if (loop.state.runtimeDown === null)
    loop.dispatch({ tag: 'runtime', on: false, reason: 'it is switching to containers' });
  tasks.run('restart with containers', async () => {
    await runtime.shutdown();
    startOver();
  });
}

/** Whether a restart would end a build or a one-off dyno. */
export function isWorking({ loop, builds }: Pick<FollowStackParts, 'loop' | 'builds'>): boolean {
  return loop.state.oneOffs.length > 0 || builds.isBusy;
}
