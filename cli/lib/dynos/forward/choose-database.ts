import type { AppRef } from '../../../../src/api/app.ts';
import type { ImageServerResource } from '../../../../src/api/data/image-server.ts';
import { appPath, unless, usedAddons } from '../../../../src/deploys/setups/api-calls.ts';
import { ENGINES, serverKind, type ServerKind } from '../../../../src/lib/databases/engines.ts';
import type { Client } from '../../api/client.ts';
import { CliError, UsageError } from '../../line/cli-error.ts';

const MAIN_VAR = 'DATABASE_URL';

export type Database = {
  /** What a user may call it. Messages show the first. */
  readonly names: readonly string[];
  readonly kind: ServerKind;
  /** Lasts through renames. */
  readonly id: string;
  /** The app runs this server itself, or gets it as DATABASE_URL. */
  readonly isMain: boolean;
  /** Null for an add-on. */
  readonly image: { readonly app: AppRef; readonly server: ImageServerResource } | null;
};

/** The app's add-ons, and the servers that it or the other services of its project run from images. */
export async function databasesOf(api: Client, app: string): Promise<readonly Database[]> {
  const [addons, images] = await Promise.all([addonsOf(api, app), imagesOf(api, app)]);
  return [...addons, ...images];
}

/** Takes an unnamed database only if it is the app's main one, or has no other beside it than a cache. */
export function chooseDatabase(all: readonly Database[], app: string, name: string | undefined): Database {
  if (all.length === 0) {
    throw new CliError(`"${app}" has no database`, {
      hint: 'For another server, name its port: `kith ps:forward 27017 -a APP`',
    });
  }
  const choices =
    name === undefined
      ? [all, all.filter(({ isMain }) => isMain), all.filter(({ kind }) => kind.configVar === MAIN_VAR)]
      : [all.filter(({ names }) => names.some((each) => each.toLowerCase() === name.toLowerCase()))];
  const [chosen] = choices.find(({ length }) => length === 1) ?? [];
  if (chosen !== undefined) return chosen;
  throw new UsageError(
    name === undefined || choices.flat().length > 0
      ? `"${app}" has several databases`
      : `"${app}" has no database "${name}"`,
    [
      'Name one:',
      ...all.map(({ names, kind }) => `\`kith ps:forward ${names[0]} -a APP\` (${kind.title})`),
    ].join('\n'),
  );
}

async function addonsOf(api: Client, app: string): Promise<readonly Database[]> {
  const attachments = await api.get(`${appPath(app)}/addon-attachments`);
  return (await usedAddons(api, app)).flatMap(({ id, name, addon_service: service }) => {
    const kind = serverKind(service.name);
    if (kind === null) return [];
    const own = attachments.filter(({ addon }) => addon.id === id);
    const vars = own.flatMap(({ config_vars }) => config_vars);
    const names = [...own.map((each) => each.name), name, id, ...vars, kind.engine, kind.topic];
    return { names, kind, id, isMain: vars.includes(MAIN_VAR), image: null };
  });
}

async function imagesOf(api: Client, name: string): Promise<readonly Database[]> {
  const own = await api.get(`/kith/apps/${encodeURIComponent(name)}/service-names`);
  // At a site, only admins see other apps.
  const grouped = own.group === null ? [] : await unless([403], api.get('/kith/service-names'));
  const others = (grouped ?? []).filter(({ app, group }) => group === own.group && app.id !== own.app.id);
  const found = [own, ...others].map(async ({ app, services }) => {
    const servers = (await unless([403, 404], api.get(`/kith/apps/${app.id}/database-servers`))) ?? [];
    return servers.map((server): Database => {
      const { process_type: type, engine } = server;
      const called = services.filter((each) => each.type === type).flatMap(({ names }) => names);
      return {
        names: [
          servers.length === 1 ? app.name : `${app.name}/${type}`,
          ...called,
          engine,
          ENGINES[engine].topic,
        ],
        kind: ENGINES[engine],
        id: `${app.id}/${type}`,
        isMain: app.id === own.app.id,
        image: { app, server },
      };
    });
  });
  return (await Promise.all(found)).flat();
}
