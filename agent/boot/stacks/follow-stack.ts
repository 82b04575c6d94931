import type { BlobId } from '../../../src/ids.ts';
import { isBlobId } from '../../lib/peer-service/shapes.ts';
import { NoRoom } from '../../../src/lib/limits/no-room.ts';
import type { StackKeeper } from '../../deploys/stack/stack-keeper.ts';
import { UNTIL_STUCK } from '../../lib/chores/chore-types.ts';
import type { AllServices } from '../user-services.ts';

/** `docker system prune -a` removes the image if no container uses it. */
const AGAIN_MS = 60_000;

type Wanted = { readonly keeper: StackKeeper; readonly blob: BlobId; readonly isNeeded: boolean };

/**
 * Keeps the Engine's stack image in sync with the ledger. An agent that fell back to the process runtime for lack of
 * the image restarts with containers when the image arrives. If the agent is busy, it switches at its next start.
 */
export function followStack(agent: AllServices): void {
  const { stacks, hostDocker, config, runtime, view, loop, chores, log } = agent;
  if (config.runtime === 'process') return;
  const onReady = (): void => {
    if (config.runtime !== 'auto' || runtime.kind !== 'process') return;
    // follow-order.ts then makes the switch.
    if (view().stackOrder !== null) return;
    if (loop.state.dynos.size > 0 || isWorking(agent)) {
      log.info('stack image received; dynos will run in containers after the next agent restart');
      return;
    }
    restartWithContainers(agent);
  };
  const due = (): readonly Wanted[] => {
    const needed = stacks.neededIn(view());
    return stacks.all.flatMap((keeper) => {
      const blob = keeper.obtainable(view());
      return blob === null ? [] : { keeper, blob, isNeeded: needed.includes(keeper) };
    });
  };
  chores.keepEach({
    name: 'install the stack',
    due,
    watch: () => due().flatMap(({ blob, isNeeded }) => [blob, isNeeded]),
    workOf: ({ keeper }) => ({ kind: 'stack', key: keeper.image }),
    inputsOf: ({ blob, isNeeded }) => [blob, isNeeded],
    everyMs: AGAIN_MS,
    retry: { firstMs: AGAIN_MS / 4, maxMs: AGAIN_MS },
    withinMs: UNTIL_STUCK,
    async run({ keeper, blob, isNeeded }) {
      // Docker's last image of another stack would otherwise stay beside its successors.
      if (!isNeeded && !(await keeper.status()).present) return;
      const isChore =
        keeper !== stacks.baseIn(view()) || (runtime.kind === 'process' && loop.state.dynos.size > 0);
      try {
        const isNew = await keeper.install(blob, isChore);
        hostDocker.noteRoom(blob, false);
        if (isNew && isNeeded) onReady();
      } catch (error) {
        if (error instanceof NoRoom) {
          const former = (await keeper.status()).blob ?? '';
          hostDocker.noteRoom(blob, true, isBlobId(former) ? former : undefined);
        }
        throw error;
      }
    },
  });
}

/** Only for a host without dynos. */
export function restartWithContainers({ runtime, loop, tasks, log, startOver }: AllServices): void {
  log.info('restarting to run dynos in containers');
  // Another reason would tell waiting builds that the stack has come.
  if (loop.state.runtimeDown === null)
    loop.dispatch({ tag: 'runtime', on: false, reason: 'it is switching to containers' });
  tasks.run('restart with containers', async () => {
    await runtime.shutdown();
    startOver('stay');
  });
}

/** Whether a restart would end a build or a one-off dyno. */
export function isWorking({ loop, builds }: AllServices): boolean {
  return loop.state.oneOffs.length > 0 || builds.isBusy;
}
