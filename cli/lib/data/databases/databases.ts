import type { ServerKind } from '../../../../src/lib/databases/engines.ts';
import type { AddonResource } from '../../../../src/api/addons/addon.ts';
import { CliError, UsageError } from '../../line/cli-error.ts';
import type { Client } from '../../api/client.ts';
import { findAddon } from '../addons.ts';
import type { Context } from '../../line/context.ts';

/** Generous, because dump times are unpredictable. Peers abort stalled transfers themselves. */
export const DUMP_MS = 6 * 3_600_000;

/** The named add-on, or the app's only add-on of this service if no name is given. */
export async function findDatabase(
  context: Pick<Context, 'api' | 'app'>,
  { provider: service }: ServerKind,
  name: string | undefined,
): Promise<AddonResource> {
  const { api } = context;
  const owner = await context.app();
  if (name !== undefined) return mustBeOf(service, await findAddon(api, name, owner));
  const all = await api.get(`/apps/${encodeURIComponent(owner)}/addons`);
  const [only, ...others] = all.filter((addon) => addon.addon_service.name === service);
  if (only === undefined) {
    throw new CliError(`"${owner}" has no ${service} add-on`, {
      hint: `Create one with \`kith addons:create ${service} -a ${owner}\``,
    });
  }
  if (others.length === 0) return only;
  const names = [only, ...others].map((addon) => labelOf(addon, owner)).join(' or ');
  throw new UsageError(`"${owner}" has several ${service} add-ons`, `Specify one: ${names}`);
}

/** The add-on's connection URL, including the password. */
export async function addressOf(api: Client, addon: AddonResource, { configVar }: ServerKind): Promise<URL> {
  const config = await api.get(`/addons/${addon.id}/config`);
  const value = config.find(({ name }) => name === configVar)?.value;
  if (value !== undefined && URL.canParse(value)) return new URL(value);
  throw new CliError(`"${addon.name}" has no address: it is ${addon.state}`);
}

export function dumpPath({ id }: AddonResource): `/kith/addons/${string}/dump` {
  return `/kith/addons/${id}/dump`;
}

/** Generated names alone do not tell the original from a copy. The config vars are those of the add-on's own app. */
function labelOf({ name, app, config_vars: [first] }: AddonResource, owner: string): string {
  return app.name === owner && first !== undefined ? `${name} (${first})` : name;
}

function mustBeOf(service: string, addon: AddonResource): AddonResource {
  if (addon.addon_service.name === service) return addon;
  throw new UsageError(
    `"${addon.name}" belongs to the service ${addon.addon_service.name}`,
    `Specify a ${service} add-on`,
  );
}
