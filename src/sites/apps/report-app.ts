import type { App } from '../../ledger/apps/app-types.ts';
import type { Attempt } from '../../ledger/ordered-apps/ordered-types.ts';
import { outcomeOf } from '../../ledger/outcomes/outcome-of.ts';
import { adoptionText } from './adoption.ts';
import { REASON_CHARS_MAX, type AppOrder, type AppReport } from './apps-part.ts';
import { deployedOf, isStuck, runningOf } from './deployed.ts';
import { localAppOf } from '../../ledger/ordered-apps/local-app.ts';
import { markOf } from './local-order.ts';
import { planApp, windowOf, type AppSight, judgedRelease } from './plan-app.ts';
import { absentDataHost } from './site-hosts.ts';
import { hasErrors } from '../../ledger/outcomes/has-errors.ts';
import { ownCodeOf } from './own-code.ts';

type Status = readonly [state: AppReport['state'], reason?: string | null];

/** Depends only on the ledger and on facts, so any host can report, and a quiet site repeats itself exactly. */
export function reportApp(sight: AppSight): AppReport {
  const { view, site, source, order } = sight;
  if (order === null)
    return { app: source, version: '', release: '', state: 'off', running: null, reason: null };
  const app = localAppOf(view, { id: site }, source);
  const attempt = app?.ordered?.attempt;
  const [state, reason] =
    app !== null && attempt?.mark === markOf(order)
      ? ofAttempt(sight, app, attempt)
      : beforeAttempt(sight, app, order);
  return {
    app: source,
    version: order.version,
    release: order.release,
    varsMark: order.varsMark,
    state,
    running: app === null || attempt?.stage === 'off' ? null : runningOf(app).label,
    code: app === null ? 'ordered' : codeOf(app, order),
    reason: (reason ?? (app && adoptionText(app, order)))?.slice(0, REASON_CHARS_MAX) ?? null,
  };
}

function codeOf(app: App, order: AppOrder): AppReport['code'] {
  const attempt = app.ordered?.attempt;
  if (isStuck(app) && attempt?.mark === markOf(order) && attempt.request === app.ordered?.stuck)
    return 'stuck';
  return ownCodeOf(app) === null ? 'ordered' : 'own';
}

function beforeAttempt(sight: AppSight, app: App | null, order: AppOrder): Status {
  const step = planApp(sight);
  if (step.do === 'hold') return [step.state, step.reason];
  if (step.do === 'begin' && windowOf(step.app, order) !== null) return ['waiting'];
  const staged = app?.ordered?.staged;
  return staged?.mark === markOf(order) && staged.slug === null ? ['failed', staged.reason] : ['preparing'];
}

function whySlow({ view, hosts }: AppSight, app: App): string | null {
  const absent = absentDataHost(view, app, hosts);
  if (absent !== null) return `Waiting for the host "${absent}", which has a volume or database`;
  const addon = app.addons.values().find(({ state }) => state === 'provisioning');
  if (addon !== undefined)
    return `Creating the add-on ${addon.attachment.name}. A new site first needs its stack and server`;
  return 2 * hosts.alive > hosts.all
    ? null
    : `Only ${hosts.alive} of the site's ${hosts.all} hosts can be reached`;
}

function ofAttempt(sight: AppSight, app: App, { stage, request, reason, fallback }: Attempt): Status {
  if (stage === 'failed' && request === app.ordered?.stuck) {
    const stays = "The site has not gone back, because the new code may have changed the app's files";
    const next = `Push a fix, or run kith rollback -a ${sight.order?.name ?? app.name}`;
    return isStuck(app) ? ['failed', `${reason}. ${stays}. ${next}`] : ['changed'];
  }
  if (stage === 'reverting' || stage === 'failed') return ['failed', reason];
  if (stage === 'switching' || stage === 'releasing') return ['releasing', whySlow(sight, app)];
  if (deployedOf(app).request !== request) return ['changed'];
  const release = judgedRelease(app);
  const outcome = release && outcomeOf(app, release);
  if (stage === 'launching' && outcome?.cause !== 'visitor_errors') {
    // With a way back, the failure is reported together with the release that runs instead.
    return outcome?.state === 'failed' && fallback?.release == null
      ? ['failed', outcome.reason]
      : ['releasing', whySlow(sight, app) ?? (outcome?.state === 'failed' ? outcome.reason : null)];
  }
  if (deployedOf(app).label === null) return ['changed'];
  const isHeld = outcome?.state === 'failed' && release?.id === app.heldBack;
  const crash = isHeld || hasErrors(outcome) ? outcome.reason : sight.whyCrashing(app);
  return crash === null ? ['live'] : ['crashing', crash];
}
