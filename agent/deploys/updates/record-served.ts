import { valuesWhere } from '../../../src/lib/collections/from-values.ts';
import type { AppId } from '../../../src/ids.ts';
import { boundHosts } from '../../../src/deploys/images/image-hosts.ts';
import { hasServed } from '../../../src/peer/updates/judge-update.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import { isOnTrial, isUndecided } from '../../../src/ledger/images/image-trial.ts';
import { saveTrial } from './watch-update.ts';
import type { Chores } from '../../lib/chores/chores.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';

/** A dyno that merely stays up causes no change of state. */
const LOOK_EVERY_MS = 2_000;

type Parts = {
  readonly localPeer: Pick<LocalPeer, 'self' | 'view' | 'peers' | 'command'>;
  readonly chores: Chores;
};

const undecidedApps = valuesWhere(isUndecided);

/**
 * Records that an automatic update may have served on this host. Another peer could miss a dyno that is up only briefly.
 * @returns a function to call on every change
 */
export function recordServed({ localPeer, chores }: Parts): () => void {
  /** Outlives the dyno, in case the first write fails. */
  const served = new Map<AppId, string>();
  const undecided = (): readonly App[] => undecidedApps(localPeer.view().apps);
  const saving = chores.keepEach({
    name: 'keep updates',
    due: () =>
      undecided().flatMap(({ id, name, imageTrial: trial }) =>
        trial !== null && served.get(id) === trial.request ? [{ id, name, trial }] : [],
      ),
    workOf: ({ name }) => `keep the update of ${name}`,
    untilNotDue: true,
    retry: { firstMs: LOOK_EVERY_MS, maxMs: LOOK_EVERY_MS },
    run: ({ id, trial }) => saveTrial(localPeer, id, { ...trial, state: 'kept' }),
  });
  let isFirstLook = true;
  const look = (): void => {
    for (const app of undecided()) {
      const { id, imageTrial: trial } = app;
      const host = localPeer.peers().find(({ peer }) => peer === localPeer.self);
      if (trial === null || host === undefined) continue;
      // Dynos run on while the agent is away. And a peer that has missed a later release may still order a restore.
      const isInDoubt = isFirstLook || !isOnTrial(app);
      const hasData =
        (trial.point !== undefined || trial.backups.length > 0) &&
        boundHosts(localPeer.view(), app).includes(host.peer);
      if ((isInDoubt && hasData) || hasServed(app, host, Date.now())) served.set(id, trial.request);
      if (served.get(id) === trial.request) saving.wake();
    }
    isFirstLook = false;
  };
  const isDue = (): boolean => undecided().length > 0;
  chores.keep({
    name: 'watch updates',
    watch: () => [isDue()],
    isDue,
    everyMs: LOOK_EVERY_MS,
    run: look,
  });
  return look;
}
