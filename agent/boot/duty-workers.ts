import { join } from 'node:path';
import { findLogDrain } from '../../src/ledger/log-drains/drain-duties.ts';
import { FAILED_STEPS } from '../../src/ledger/upgrades/upgrade-types.ts';
import { AddonWorker } from '../data/addons/addon-worker.ts';
import { LastDumps } from '../data/addons/last-dumps.ts';
import { AutoCertificates } from '../network/certificates/auto-certificates.ts';
import { replaceAuthorities } from '../api/replace-ca.ts';
import { tagFollower } from '../deploys/images/follow-tag.ts';
import { watchUpdate } from '../deploys/updates/watch-update.ts';
import { prepareReplacing } from '../hosts/lib/after-theft.ts';
import { LogDrains } from '../monitoring/log-drains/log-drains.ts';
import { keepDuties, type DutyWorkers } from '../peer/duties.ts';
import { carryPromotion } from '../deploys/pipelines/promote.ts';
import { setUp } from '../deploys/pipelines/set-up.ts';
import { watchReviewApp } from '../deploys/pipelines/watch-review-app.ts';
import { applyPolicy } from '../data/protection/apply-policy.ts';
import { openFollower } from '../deploys/repositories/open-follower.ts';
import type { AllServices } from './user-services.ts';
import { judgeLaunch } from '../deploys/release-phase/judge-launch.ts';
import { addressHere } from '../data/databases/address-here.ts';
import { renewLinkKey } from '../sites/lib/link-keys.ts';
import { shareFrontPages } from '../dynos/health/front-page.ts';
import { VisitorWatch } from '../deploys/release-phase/visitor-watch.ts';
import type { Duty } from '../../src/ledger/duty.ts';
import { frontPageOf } from './front-page-of.ts';
import { keepPatched } from './keep-patched.ts';

/** Gives each kind of duty its worker. A kind without one is a compile error. */
export function registerDutyWorkers(parts: AsyncDisposableStack, agent: AllServices): void {
  const loggingAs = (component: string): AllServices => ({ ...agent, log: agent.log.child({ component }) });
  const addons = new AddonWorker({ ...loggingAs('addons'), dumps: new LastDumps(loggingAs('addons')) });
  const certificates = new AutoCertificates(loggingAs('certificates'));
  const logDrains = parts.use(createLogDrains(loggingAs('drains')));
  const askFrontPage = shareFrontPages(agent.mesh, (dyno) => frontPageOf(agent, dyno), agent.closing);
  keepPatched(loggingAs('stacks'), askFrontPage);
  const visitors = new VisitorWatch(agent);
  const workers: DutyWorkers = {
    promotion: (duty, signal) => carryPromotion(loggingAs('pipelines'), duty, signal),
    setup: (duty, signal) => setUp(loggingAs('pipelines'), duty, signal),
    review: (duty) => watchReviewApp(loggingAs('pipelines'), duty),
    addon: (duty, signal) => addons.work(duty, signal),
    backup: (duty, signal) => agent.backups.work(duty, signal),
    proof: (duty, signal) => agent.backups.work(duty, signal),
    authority: () => replaceAuthorities(agent.localPeer),
    account: async (_, signal) =>
      (await import('../network/certificates/replace-account.ts')).replaceAccount(
        loggingAs('certificates'),
        signal,
      ),
    certificate: (duty, signal) => certificates.work(duty, signal),
    wildcard: async (duty, signal) =>
      (await import('../network/certificates/wildcard-worker.ts')).keepWildcard(
        loggingAs('certificates'),
        duty,
        signal,
      ),
    drain: (duty, signal) => logDrains.work(duty, signal),
    history: (duty, signal) => agent.histories.work(duty, signal),
    passwords: async (duty, signal) =>
      (await import('../data/databases/passwords/replace-passwords.ts')).replacePasswords(
        { ...agent, here: addressHere(agent.runtime.internalHost) },
        duty,
        signal,
      ),
    rollout: async (duty, signal) =>
      (await import('../sites/rollouts/lead-rollout.ts')).leadRollout(loggingAs('rollouts'), duty, signal),
    'site-stack': async (duty, signal) =>
      (await import('../sites/rollouts/take-stacks.ts')).takeStacks(agent, duty, signal),
    'site-upgrade': async (duty, signal) =>
      (await import('../sites/rollouts/take-upgrades.ts')).takeUpgrades(agent, duty, signal),
    'upgrade-steps': async ({ key }, signal) =>
      key === FAILED_STEPS
        ? (await import('../hosts/upgrades/steps/watch-failures.ts')).watchFailures(agent, signal)
        : (await import('../hosts/upgrades/steps/apply-steps.ts')).applySteps(loggingAs('upgrades'), signal),
    protection: (duty, signal) => applyPolicy(agent, duty, signal),
    image: tagFollower(agent),
    launch: (duty, signal) => judgeLaunch({ ...agent, askFrontPage, visitors }, duty, signal),
    orders: async (duty, signal) =>
      (await import('../data/backups/sites/keep-backed-up.ts')).keepBackedUp(
        loggingAs('sites'),
        duty,
        signal,
        async () =>
          (await import('../sites/apps/follow-orders.ts')).followOrders(
            { ...loggingAs('sites'), askFrontPage },
            duty,
            signal,
          ),
      ),
    link: (duty, signal) => agent.siteLinks.work(duty, signal),
    linkKey: () => renewLinkKey(agent.localPeer),
    theft: () => prepareReplacing(agent.localPeer),
    trial: (duty, signal) => watchUpdate(agent, duty, signal),
    point: async (duty, signal) =>
      (await import('../deploys/updates/point-job.ts')).runPointJob(
        { ...agent, dumps: new LastDumps(loggingAs('updates')) },
        duty,
        signal,
      ),
    repository: openFollower(loggingAs('repositories')),
  };
  let due: readonly Duty[] = [];
  const chore = keepDuties(agent.chores, workers, () => due);
  agent.loop.perform('duties', ({ duties }) => {
    due = duties;
    chore.wake();
  });
  parts.defer(() => void chore.stop());
}

function createLogDrains(agent: AllServices): LogDrains {
  const { dir, keys, view } = agent;
  return new LogDrains({
    ...agent,
    path: join(dir.path, 'drain-cursors.json'),
    find: (drain) => findLogDrain(view(), drain),
    open: (app, key, sealed) => keys.open(app, key, sealed),
    rules: {
      get allowed() {
        return view().allowedNetworks;
      },
    },
  });
}
