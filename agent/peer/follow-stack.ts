import type { Logger } from 'pino';
import type { View } from '../../src/ledger/view.ts';
import type { Builds } from '../../src/interfaces/builds.ts';
import type { LocalPeer } from '../../src/interfaces/local-peer.ts';
import type { Runtime } from '../../src/interfaces/runtime.ts';
import type { Tasks } from '../lib/waiting/tasks.ts';
import type { PeerLoop } from './peer-loop.ts';

export type FollowStackParts = {
  readonly stack: { follow(view: View, onReady: () => void): void };
  readonly choice: 'auto' | 'docker' | 'process';
  readonly runtime: Runtime;
  readonly localPeer: LocalPeer;
  readonly loop: PeerLoop;
  readonly builds: Builds;
  readonly tasks: Tasks;
  readonly log: Logger;
  readonly startOver: () => void;
};

/**
 * Keeps the Engine's stack image in sync with the ledger. An agent that fell back to the process runtime for lack of
 * the image restarts with containers when the image arrives. If the agent is busy, it switches at its next start.
 */
export function followStack(parts: FollowStackParts): () => void {
  const { stack, choice, runtime, localPeer, loop, log } = parts;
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
  return () => {
    if (choice !== 'process') stack.follow(localPeer.view(), onReady);
  };
}

/** Only for a host without dynos. */
export function restartWithContainers(parts: Omit<FollowStackParts, 'stack' | 'choice'>): void {
  const { runtime, loop, tasks, log, startOver } = parts;
  log.info('stack image received; restarting to run dynos in containers');
  loop.dispatch({ tag: 'runtime', on: false, reason: 'it is switching to containers' });
  tasks.run('restart with containers', async () => {
    await runtime.shutdown();
    startOver();
  });
}

/** Whether a restart would end a build or a one-off dyno. */
export function isWorking({
  loop,
  localPeer,
  builds,
}: Pick<FollowStackParts, 'loop' | 'localPeer' | 'builds'>): boolean {
  const isBuilding = [...localPeer.view().names.values()].some((app) => builds.pending(app).length > 0);
  return loop.state.oneOffs.length > 0 || isBuilding;
}
