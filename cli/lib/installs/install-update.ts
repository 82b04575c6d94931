import type { InstallSource } from '../../../src/api/endpoints/installs.ts';
import type { InstallOrder } from '../../../src/api/install-messages.ts';
import type { InstallResult } from '../../../src/api/install.ts';
import { parseImageName } from '../../../src/lib/names/image-name.ts';
import { orAbsent } from '../api/or-absent.ts';
import { CATALOGUE_FOLDER } from '../deploys/catalogue/entries.ts';
import { confineTo } from '../deploys/compose/file/confinement.ts';
import type { Context } from '../line/context.ts';
import { applyUpdate } from '../deploys/updates/apply-update.ts';
import { goBack } from '../deploys/updates/go-back.ts';
import { guardUpdate } from '../deploys/updates/guard-update.ts';
import { readUpdates } from '../deploys/updates/points.ts';
import { installApp } from './install-app.ts';
import { remoteContext } from './remote-context.ts';

export async function installUpdate(
  order: InstallOrder,
  source: Extract<InstallSource, { type: 'update' | 'go_back' }>,
): Promise<InstallResult> {
  const { name } = order.body;
  const context = remoteContext(order, name);
  using _ = confineTo(CATALOGUE_FOLDER);
  const result =
    source.type === 'update'
      ? await applyUpdate(context, name, source.backup !== false)
      : {
          outcome: 'restored' as const,
          restore_point: await goBack(context, name, source.point, source.backup !== false),
        };
  return { ...result, apps: await appsOf(context, name), notes: [] };
}

/** Deploys an image over an existing app, after a backup. */
export async function replaceImage(
  order: InstallOrder,
  source: Extract<InstallSource, { type: 'image' }>,
): Promise<InstallResult> {
  const { name: app } = order.body;
  const context = remoteContext(order, app);
  const { text } = parseImageName(source.image);
  const info = await orAbsent(readUpdates(context, app));
  if (info === null) return installApp(context, source, true);
  const isSame =
    info.type === 'app' && info.images[0]?.image === text && source.port === undefined && !source.variables;
  if (isSame) return installUpdate(order, { type: 'update' });
  const result = await guardUpdate(context, { app, backsUp: true }, async ({ backUp }) => {
    await backUp();
    await installApp(context, source, true);
  });
  return { ...result, apps: await appsOf(context, app), notes: [] };
}

async function appsOf(context: Context, app: string): Promise<InstallResult['apps']> {
  const { api } = context;
  const apps = [];
  for (const { name } of (await readUpdates(context, app)).apps) {
    const up = (await api.get(`/apps/${name}/dynos`)).filter(
      ({ state, one_off }) => one_off !== true && ['up', 'idle'].includes(state),
    );
    const url = up.some(({ type }) => type === 'web') ? (await api.get(`/apps/${name}`)).web_url : null;
    apps.push({ name, url, up: up.length });
  }
  return apps;
}
