import type { App } from '../../../src/ledger/apps/app-types.ts';
import { currentRelease } from '../../../src/ledger/releases/current-release.ts';
import { hasAnswered, isChecked } from '../../../src/ledger/outcomes/must-answer.ts';
import { outcomeOf } from '../../../src/ledger/outcomes/outcome-of.ts';
import { writeAll, type OrderParts } from './parts.ts';
import { isGoodAnswer } from '../../../src/lib/reports/answer-status.ts';
import { liveDynos } from '../../../src/lib/reports/live-dynos.ts';

/**
 * Errors count only after a good answer, and a release from before `check-releases` was never asked for one. The next
 * release's judge asks too, but too late for a dyno with a volume: the slug is staged, so that dyno stops at once.
 */
export async function askOldRelease(parts: OrderParts, app: App, signal: AbortSignal): Promise<void> {
  const { localPeer, askFrontPage } = parts;
  const release = currentRelease(app);
  if (release === undefined || hasAnswered(release) || !isChecked(localPeer.view(), app)) return;
  const web = liveDynos(app, localPeer.peers()).find(
    (each) => each.type === 'web' && each.phase === 'up' && each.release === release.id,
  );
  if (web === undefined || outcomeOf(app, release)?.state !== 'live') return;
  const status = await askFrontPage(web.peer, web.dyno);
  if (status === null || !isGoodAnswer(status)) return;
  const launch = { isCanary: false, failure: null, hasAnswered: true } as const;
  await writeAll(parts, [{ type: 'release.outcome', app: app.id, release: release.id, launch }], signal);
}
