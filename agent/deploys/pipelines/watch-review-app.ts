import type { Logger } from 'pino';
import type { Duty } from '../../../src/ledger/duty.ts';
import { appOfDuty } from '../../../src/ledger/pipelines/pipeline-duties.ts';
import { staleAt } from '../../../src/api/pipelines/review-app.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';

export type WatchParts = { readonly localPeer: Pick<LocalPeer, 'view' | 'command'>; readonly log: Logger };

/** Destroys a review app that has had no release for the number of days set on its pipeline. Runs periodically. */
export async function watchReviewApp({ localPeer, log }: WatchParts, duty: Duty): Promise<void> {
  const view = localPeer.view();
  const app = view.apps.get(appOfDuty(duty));
  const at = app === undefined ? null : staleAt(view, app);
  if (app === undefined || at === null || Date.now() < at) return;
  log.info({ app: app.id, name: app.name }, 'stale review app destroyed');
  await localPeer.command({ type: 'app.destroy', app: app.id }, { user: app.owner, request: null });
}
