import type { AddonResource } from '../../src/api/addons/addon.ts';
import { api } from '../lib/api.ts';
import { InputError } from '../parts/form.tsx';

const POLL_MS = 1_000;
const POLLS_MAX = 3_600;

/** Resolves once the database is ready. The agent starts its server if there is none. */
export async function createDatabase(app: string, plan: string, prefix?: string): Promise<AddonResource> {
  return provisioned(await order(app, plan, prefix));
}

/** Like `createDatabase`, but does not wait for a new cluster's stack. The page shows that progress. */
export async function addDatabase(app: string, plan: string, prefix?: string): Promise<AddonResource> {
  const addon = await order(app, plan, prefix);
  const stacks = addon.state === 'provisioning' ? await api.get('/kith/stacks').catch(() => null) : null;
  return stacks?.awaited == null ? provisioned(addon) : addon;
}

function order(app: string, plan: string, prefix?: string): Promise<AddonResource> {
  return api.post(`/apps/${app}/addons`, { plan, attachment: { name: prefix } });
}

export async function provisioned(created: AddonResource): Promise<AddonResource> {
  let addon = created;
  for (let polls = 0; addon.state === 'provisioning' && polls < POLLS_MAX; polls += 1) {
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    addon = await api.get(`/apps/${addon.app.id}/addons/${addon.id}`);
  }
  if (addon.state === 'provisioned') return addon;
  throw new InputError(`${addon.name} could not be created`, addon.provision_message ?? undefined);
}
