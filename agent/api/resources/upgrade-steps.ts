import type { BodyOf } from '../../../src/api/endpoint.ts';
import { upgradeEndpoints } from '../../../src/api/endpoints/kith-upgrade.ts';
import type { UpgradeStepsResource } from '../../../src/api/hosts/upgrade-step.ts';
import type { StepAction, StepWish } from '../../../src/hosts/upgrades/choose-steps.ts';
import { type ApiRequest, ok } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';
import { allVolumes } from '../../../src/data/backups/obstacles.ts';
import { unlessLate } from '../../lib/waiting/unless-late.ts';

const MEASURE_MS = 3_000;

export const upgradeStepRoutes = [
  route(upgradeEndpoints.steps, async (request) => {
    const site = request.searchParams().get('site');
    if (site === null) await measureForPolicy(request);
    return ok(await (site === null ? stepsResource(request) : askSite(request, site, null)));
  }),
  route(upgradeEndpoints.applySteps, (request, body) => choose(request, 'apply', body)),
  route(upgradeEndpoints.declineSteps, (request, body) => choose(request, 'decline', body)),
];

/** The field `upgrade_steps` of other resources. */
export async function openSteps(request: ApiRequest): Promise<{ upgrade_steps?: UpgradeStepsResource }> {
  if (request.caller.role !== 'admin') return {};
  const resource = await stepsResource(request);
  const all = [resource, ...(resource.sites ?? [])].flatMap(({ steps }) => steps);
  return all.some(({ state }) => state !== 'declined') ? { upgrade_steps: resource } : {};
}

/** Only the list that an admin confirms is worth waking the disks. Late sizes appear in later lists. */
async function measureForPolicy({ api }: ApiRequest): Promise<void> {
  const view = api.localPeer.view();
  if (view.protection !== undefined || view.policyAtFounding === undefined || view.steps?.has('protection'))
    return;
  await unlessLate(api.dataSizes.measureVolumes(allVolumes(view)), MEASURE_MS);
}

async function stepsResource({ api }: ApiRequest): Promise<UpgradeStepsResource> {
  const { ownSteps } = await import('../../lib/own-steps.ts');
  const { siteSteps } = await import('../../../src/sites/upgrades/site-steps.ts');
  const steps = await ownSteps(api);
  const sites = siteSteps(api.localPeer.view(), api.siteLinks, steps);
  return { steps, ...(sites.length > 0 && { sites }) };
}

async function askSite(
  request: ApiRequest,
  site: string,
  wish: StepWish | null,
): Promise<UpgradeStepsResource> {
  const { stepsAtSite } = await import('../tunnel/steps-at-site.ts');
  return stepsAtSite(request, await stepsResource(request), site, wish);
}

async function choose(
  request: ApiRequest,
  action: StepAction,
  { site, ...chosen }: BodyOf<typeof upgradeEndpoints.applySteps>,
): Promise<Reply<UpgradeStepsResource>> {
  if (site !== undefined) return ok(await askSite(request, site, { action, ...chosen }));
  const { chooseOwnSteps } = await import('../../lib/own-steps.ts');
  await chooseOwnSteps(request.api, { action, ...chosen }, request.context);
  return ok(await stepsResource(request));
}
