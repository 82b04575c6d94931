import type { BodyOf } from '../../../src/api/endpoint.ts';
import { upgradeEndpoints } from '../../../src/api/endpoints/kith-upgrade.ts';
import type { UpgradeStepsResource } from '../../../src/api/hosts/upgrade-step.ts';
import { notFound } from '../../../src/errors.ts';
import type { StepAction } from '../../../src/upgrades/choose-steps.ts';
import { type ApiRequest, ok } from '../api.ts';
import type { Reply } from '../reply.ts';
import { route } from '../router.ts';

export const upgradeStepRoutes = [
  route(upgradeEndpoints.steps, async (request) => ok(await stepsResource(request))),
  route(upgradeEndpoints.applySteps, (request, body) => choose(request, 'apply', body)),
  route(upgradeEndpoints.declineSteps, (request, body) => choose(request, 'decline', body)),
];

/** The field `upgrade_steps` of other resources. */
export async function openSteps(request: ApiRequest): Promise<{ upgrade_steps?: UpgradeStepsResource }> {
  const resource = await stepsResource(request);
  const all = [resource, ...(resource.sites ?? [])].flatMap(({ steps }) => steps);
  return all.some(({ state }) => state !== 'declined') ? { upgrade_steps: resource } : {};
}

async function stepsResource({ api }: ApiRequest): Promise<UpgradeStepsResource> {
  const { ownSteps } = await import('../../lib/own-steps.ts');
  return { steps: await ownSteps(api) };
}

async function choose(
  request: ApiRequest,
  action: StepAction,
  { steps, site }: BodyOf<typeof upgradeEndpoints.applySteps>,
): Promise<Reply<UpgradeStepsResource>> {
  if (site !== undefined) throw notFound('site', `The site "${site}" has reported no upgrade steps`);
  const { chooseOwnSteps } = await import('../../lib/own-steps.ts');
  await chooseOwnSteps(request.api, action, steps, request.context);
  return ok(await stepsResource(request));
}
