import { valuesWhere } from '../../src/collections/from-values.ts';
import type { AppId } from '../../src/ids.ts';
import { boundHosts } from '../../src/images/image-hosts.ts';
import { hasServed } from '../../src/peer/updates/judge-update.ts';
import type { LocalPeer } from '../../src/interfaces/local-peer.ts';
import { isOnTrial, isUndecided } from '../../src/ledger/images/image-trial.ts';
import type { Tasks } from '../lib/waiting/tasks.ts';
import { every } from '../lib/waiting/timers.ts';
import { saveTrial } from './watch-update.ts';

/** A dyno that merely stays up causes no change of state. */
const LOOK_EVERY_MS = 2_000;

type Parts = {
  readonly localPeer: Pick<LocalPeer, 'self' | 'view' | 'peers' | 'command'>;
  readonly tasks: Pick<Tasks, 'run'>;
  readonly closing: AbortSignal;
};

const undecidedApps = valuesWhere(isUndecided);

/**
 * Records that an automatic update may have served on this host. Another peer could miss a dyno that is up only briefly.
 * @returns a function to call on every change
 */
export function recordServed({ localPeer, tasks, closing }: Parts): () => void {
  /** Outlives the dyno, in case the first write fails. */
  const served = new Map<AppId, string>();
  const tried = new Set<AppId>();
  let isFirstLook = true;
  const look = (): void => {
    for (const app of undecidedApps(localPeer.view().apps)) {
      const { id, imageTrial: trial } = app;
      const host = localPeer.peers().find(({ peer }) => peer === localPeer.self);
      if (trial === null || host === undefined) continue;
      // Dynos run on while the agent is away. And a peer that has missed a later release may still order a restore.
      const isInDoubt = isFirstLook || !isOnTrial(app);
      const hasData =
        (trial.point !== undefined || trial.backups.length > 0) &&
        boundHosts(localPeer.view(), app).includes(host.peer);
      if ((isInDoubt && hasData) || hasServed(app, host, Date.now())) served.set(id, trial.request);
      if (served.get(id) !== trial.request || tried.has(id)) continue;
      tried.add(id);
      tasks.run('keep an update', () => saveTrial(localPeer, id, { ...trial, state: 'kept' }));
    }
    isFirstLook = false;
  };
  every(LOOK_EVERY_MS, closing, () => {
    tried.clear();
    look();
  });
  return look;
}
