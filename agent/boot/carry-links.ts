import { join } from 'node:path';
import { BASE_PART } from '../../src/api/sites/base-part.ts';
import { whyOutdated } from '../../src/peer/dynos/outdated-part.ts';
import { ownSight } from '../../src/monitoring/problems/sight.ts';
import { createClusterCa } from '../api/ca.ts';
import { baseReporter } from '../sites/link/base-report.ts';
import { rejoinWith } from './joining/join.ts';
import type { AllServices } from './user-services.ts';

/** Starts the links' connections once the cluster has a link. Call this after the loop has started. */
export async function carryLinks(agent: AllServices): Promise<void> {
  if (agent.view().sites !== undefined) return await startCarrier(agent);
  const hasLinks = (): boolean => agent.view().sites !== undefined;
  let isStarted = false;
  agent.chores.keep({
    name: 'start the links to sites',
    watch: () => [hasLinks()],
    isDue: () => hasLinks() && !isStarted,
    run: async () => {
      await startCarrier(agent);
      isStarted = true;
    },
  });
}

async function startCarrier(agent: AllServices): Promise<void> {
  const { config, loop, localPeer, siteLinks } = agent;
  const { LinkCarrier } = await import('../sites/link/link-carrier.ts');
  const { STEPS_PART } = await import('../../src/sites/upgrades/steps-part.ts');
  const { stepsReporter } = await import('../sites/rollouts/report-steps.ts');
  const carrier = new LinkCarrier({
    ...agent,
    authorLogs: () => (whyOutdated(loop.state) === null ? loop.state.logs : null),
    stored: () => loop.drained,
    tlsPair: await createClusterCa(),
    joinCluster: (token) => rejoinWith(token, { ...agent, name: config.name }),
    notesPath: join(agent.dir.path, 'site-notes.json'),
    log: agent.log.child({ component: 'links' }),
  });
  await carrier.start();
  const sources = { ...agent, hostDomain: config.domain };
  siteLinks.reportWith(
    BASE_PART,
    baseReporter(localPeer, () => ownSight(sources, agent.errorWatch.rates, Date.now())),
  );
  siteLinks.reportWith(STEPS_PART, stepsReporter(agent));
  siteLinks.use(carrier);
  loop.changes.listen(() => carrier.follow(agent.view()));
  carrier.follow(agent.view());
}
