import { randomBytes } from 'node:crypto';
import type { ProviderResource } from '../../../../src/api/addons/provider.ts';
import {
  PASSWORD_BYTES,
  PASSWORD_VAR,
  PROVIDER_VAR,
  SERVER_TYPE,
  SERVER_VOLUME,
  type ServerKind,
} from '../../../../src/lib/databases/servers.ts';
import type { ServerAppState, ServerWish } from '../../../../src/data/databases/setup/setup-types.ts';
import type { SetupActions, SetupSite } from '../../../../src/data/databases/setup/take-steps.ts';
import type { AppPath } from '../../../../src/api/client.ts';
import { teamPath } from '../../hosts/access.ts';
import { orAbsent } from '../../api/or-absent.ts';
import { foreignApps } from '../../foreign-apps.ts';
import type { Context } from '../../line/context.ts';
import { newestReleases } from '../../deploys/releases.ts';
import { volumesPath } from '../volumes.ts';
import { buildServer, hasCurrentScripts } from './server-build.ts';

const RELEASES = 10;

/** Takes the steps of a setup through the ordinary API, for agents that cannot take them. */
export function olderAgentSite(
  context: Context,
  kind: ServerKind,
  provider: ProviderResource | undefined,
  { app, peer, size, stack }: ServerWish,
): SetupSite {
  const { api } = context;
  const path = `/apps/${encodeURIComponent(app)}` as const;
  const mount = { type: SERVER_TYPE, path: SERVER_VOLUME.path };
  const actions: SetupActions = {
    create: () => api.post('/apps', { name: app }),
    claim: () =>
      api.patch(`${path}/config-vars`, {
        [PROVIDER_VAR]: kind.provider,
        [PASSWORD_VAR]: randomBytes(PASSWORD_BYTES).toString('base64url'),
      }),
    volume: () => api.post(volumesPath(app), { name: SERVER_VOLUME.name, peer }),
    mount: () => api.patch(volumesPath(app, SERVER_VOLUME.name), { mount }),
    stack: () => api.patch(path, { build_stack: stack }),
    deploy: () => buildServer(context, app, kind.engine),
    port: () => api.post(`/kith${path}/ports`, { type: SERVER_TYPE }),
    // These agents have no followers.
    follower: async () => {},
    scale: () => api.patch(`${path}/formation`, { updates: [{ type: SERVER_TYPE, quantity: 1, size }] }),
  };
  const isSet = provider?.settings.some(({ name, set }) => name === 'server' && set) === true;
  const inUse = isSet ? { app: provider.app?.name ?? null } : null;
  return {
    look: async () => ({
      inUse,
      app: isSet && inUse?.app !== app ? null : await readApp(context, path, kind),
    }),
    take: (step) => actions[step](),
    setServer: (server) => api.patch(`/kith/providers/${kind.provider}`, { settings: { server } }),
  };
}

async function readApp({ api }: Context, path: AppPath, kind: ServerKind): Promise<ServerAppState | null> {
  const app = await orAbsent(api.get(path));
  if (app === null) return null;
  const members = await api.get(await teamPath(api, '/members'));
  // An owner who is not a member used an agent's Unix socket, which grants admin rights.
  const role = members.find(({ email }) => email === app.owner.email)?.role ?? 'admin';
  const config = await api.get(`${path}/config-vars`);
  const volumes = await api.get(volumesPath(app.name));
  const volume = volumes.find(({ name }) => name === SERVER_VOLUME.name);
  const ofServer = async <T extends { readonly type: string }>(
    list: Promise<readonly T[]>,
  ): Promise<readonly T[]> => (await list).filter(({ type }) => type === SERVER_TYPE);
  const newest = (await newestReleases(api, path, RELEASES)).find(({ status }) => status !== 'failed');
  const dynos = (await ofServer(api.get(`${path}/dynos`))).filter(({ release }) => release.id === newest?.id);
  return {
    plainOwner: role === 'admin' ? null : app.owner.email,
    whyForeign: (await foreignApps(api, [app.name]))[0]?.reason ?? null,
    isEmpty: app.slug_size === null && Object.keys(config).length === 0,
    provider: config[PROVIDER_VAR] ?? null,
    password: config[PASSWORD_VAR] ?? null,
    volume: volume === undefined ? null : { ...volume, isLost: volume.state === 'lost' },
    follower: 'off',
    stack: app.build_stack.name,
    hasCurrentScripts: await hasCurrentScripts(api, path, kind.engine),
    port: (await ofServer(api.get(`/kith${path}/ports`)))[0]?.number ?? null,
    formation: (await ofServer(api.get(`${path}/formation`)))[0] ?? null,
    primary: dynos.findLast(({ name }) => name === `${SERVER_TYPE}.1`)?.state ?? 'not running',
  };
}
