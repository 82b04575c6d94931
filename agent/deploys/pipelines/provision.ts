import { findService, mustFindPlan } from '../../../src/api/addons/addon-service.ts';
import { missingAddon } from '../../../src/api/addons/missing-addon.ts';
import { messageOf } from '../../../src/errors.ts';
import type { AddonService } from '../../../src/interfaces/addon-provider.ts';
import { uuidOf } from '../../../src/lib/names/uuids.ts';
import type { AddonWish } from '../../../src/deploys/builds/app-json.ts';
import type { AddonId } from '../../../src/ids.ts';
import type { App } from '../../../src/ledger/apps/app-types.ts';
import type { Setup } from '../../../src/ledger/pipelines/setup-types.ts';
import { provisionAddon, type ProvisionParts } from '../../lib/provision-addon.ts';
import { creationOrder } from '../../../src/deploys/builds/heroku-push.ts';

/** Provisions the add-ons of an app.json in order. Ids derive from list positions, so retries add no duplicates. */
export async function provisionAll(
  parts: ProvisionParts,
  app: App & { readonly setup: Setup },
  wishes: readonly AddonWish[],
  warn: (text: string) => void,
  signal: AbortSignal,
): Promise<void> {
  for (const [at, wish] of [...wishes.entries()].sort(([, a], [, b]) => creationOrder(a, b))) {
    const plan = offeredPlan(parts.addons.services(), wish.plan, app.name, warn);
    if (plan === null) continue;
    const id = uuidOf('setup-addon', `${app.setup.setup}/${at}`) as AddonId;
    const options = JSON.stringify(wish.options);
    await provisionAddon(parts, { ...wish, plan, id, app: app.id, user: app.setup.user, options }, signal);
  }
}

/** The plan to create, or null to go on without the add-on. */
function offeredPlan(
  services: readonly AddonService[],
  wanted: string,
  app: string,
  warn: (text: string) => void,
): string | null {
  try {
    mustFindPlan(services, wanted);
    return wanted;
  } catch (error) {
    const [name = ''] = wanted.split(':');
    const service = findService(services, name);
    if (service === undefined) warn(missingAddon(name, app));
    else if (service.isBuiltIn) warn(`${messageOf(error)} The add-on has the default plan instead`);
    // Another provider's default plan may cost money.
    else warn(`${messageOf(error)} To add another, run \`kith addons:create ${service.id}:PLAN -a ${app}\``);
    return service?.isBuiltIn === true ? name : null;
  }
}
