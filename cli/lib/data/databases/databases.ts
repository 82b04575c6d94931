import { ENGINES, hasDumpBackups, type ServerKind } from '../../../../src/lib/databases/engines.ts';
import type { AddonResource } from '../../../../src/api/addons/addon.ts';
import { CliError, UsageError } from '../../line/cli-error.ts';
import type { Client } from '../../api/client.ts';
import type { ImageServerResource } from '../../../../src/api/data/image-server.ts';
import { orAbsent } from '../../api/or-absent.ts';
import { findAddon } from '../addons.ts';
import { databasesOf } from '../../dynos/forward/choose-database.ts';
import type { Context } from '../../line/context.ts';

/** Generous, because dump times are unpredictable. Peers abort stalled transfers themselves. */
export const DUMP_MS = 6 * 3_600_000;

/** An add-on, or a server that the app runs from an image. */
export type DatabasePlace =
  | { readonly tag: 'addon'; readonly addon: AddonResource }
  | { readonly tag: 'image'; readonly app: string; readonly server: ImageServerResource };

type Finding = Pick<Context, 'api' | 'app'>;

/** The named add-on, or the app's only add-on of this service if no name is given. */
export async function findDatabase(
  context: Finding,
  { provider: service }: ServerKind,
  name: string | undefined,
): Promise<AddonResource> {
  const { api } = context;
  const owner = await context.app();
  if (name !== undefined) return mustBeOf(service, await findAddon(api, name, owner));
  const only = await onlyAddon(api, owner, service);
  if (only === null) throw noAddon(owner, service);
  return only;
}

/** Like `findDatabase`, among the engines whose add-ons have backups of their own. */
export async function findSqlDatabase(context: Finding, name: string | undefined): Promise<AddonResource> {
  const { api } = context;
  const owner = await context.app();
  if (name !== undefined) return findAddon(api, name, owner);
  const all = await api.get(`/apps/${encodeURIComponent(owner)}/addons`);
  const found = all.filter((addon) => hasDumpBackups(addon.addon_service.name));
  if (found[0] === undefined)
    throw noAddon(owner, ENGINES.postgresql.provider, ', or the same with kith-mysql');
  if (found.length === 1) return found[0];
  const names = found.map((addon) => labelOf(addon, owner)).join(' or ');
  throw new UsageError(`"${owner}" has several databases`, `Specify one: ${names}`);
}

/** Like `findDatabase`, but the app may also run the server itself. `name` can then be its process type. */
export async function findPlace(
  context: Finding,
  kind: ServerKind,
  name: string | undefined,
): Promise<DatabasePlace> {
  const { api } = context;
  const app = await context.app();
  const addon = name === undefined ? await onlyAddon(api, app, kind.provider) : null;
  if (addon !== null) return { tag: 'addon', addon };
  const all = (await orAbsent(api.get(`/kith/apps/${encodeURIComponent(app)}/database-servers`))) ?? [];
  const servers = all.filter(
    (each) => each.engine === kind.engine && each.process_type === (name ?? each.process_type),
  );
  const [server] = servers;
  if (servers.length > 1) {
    const types = servers.map((each) => each.process_type).join(' or ');
    throw new UsageError(`"${app}" runs several ${kind.title} servers`, `Specify one: ${types}`);
  }
  if (server !== undefined) return { tag: 'image', app, server };
  if (name !== undefined) return { tag: 'addon', addon: await findDatabase(context, kind, name) };
  const other = (await databasesOf(api, app)).find(
    (each) => each.kind === kind && each.image !== null,
  )?.image;
  if (other == null) throw noAddon(app, kind.provider);
  throw new CliError(`"${app}" has no ${kind.provider} add-on`, {
    hint: `Its project runs ${kind.title} as "${other.app.name}". Repeat the command with -a ${other.app.name}`,
  });
}

async function onlyAddon(api: Client, owner: string, service: string): Promise<AddonResource | null> {
  const all = await api.get(`/apps/${encodeURIComponent(owner)}/addons`);
  const found = all.filter((addon) => addon.addon_service.name === service);
  if (found.length <= 1) return found[0] ?? null;
  const names = found.map((addon) => labelOf(addon, owner)).join(' or ');
  throw new UsageError(`"${owner}" has several ${service} add-ons`, `Specify one: ${names}`);
}

function noAddon(owner: string, service: string, more: string = ''): CliError {
  return new CliError(`"${owner}" has no ${service} add-on`, {
    hint: `Create one with \`kith addons:create ${service} -a ${owner}\`${more}`,
  });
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
