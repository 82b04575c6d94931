import type { InstallSource } from '../../../src/api/endpoints/installs.ts';
import type { InstallResult } from '../../../src/api/install.ts';
import { parseImageName } from '../../../src/lib/names/image-name.ts';
import { endpointLabel } from '../api/endpoint.ts';
import { orAbsent } from '../api/or-absent.ts';
import { deployImage } from '../deploys/push/deploy-image.ts';
import { deploySource } from '../deploys/push/deploy-source.ts';
import { waitForDynos } from '../deploys/push/wait-for-dynos.ts';
import { parseEnvFile } from '../deploys/env-file.ts';
import type { Context } from '../line/context.ts';
import { setUpRepository } from './set-up-repository.ts';

type AppSource = Extract<InstallSource, { type: 'image' | 'git' | 'folder' }>;

/** Creates one app, deploys it, and waits until its dynos stay up. */
export async function installApp(
  context: Context,
  source: AppSource,
  mayExist: boolean,
): Promise<InstallResult> {
  const { api, screen } = context;
  const name = await context.app();
  // A typo in these leaves no empty app behind.
  const config = parseEnvFile(source.variables ?? '', 'the config vars', (warning) => screen.warn(warning));
  if (source.type === 'image') parseImageName(source.image);
  const known = mayExist ? await orAbsent(api.get(`/apps/${name}`)) : null;
  const app =
    known ?? (await screen.progress(`Creating ${screen.app(name)}`, () => api.post('/apps', { name })));
  if (Object.keys(config).length > 0)
    await screen.progress('Setting config vars', () => api.patch(`/apps/${name}/config-vars`, config));
  await deploy(context, source);
  const dynos = await waitForDynos(context);
  const url = dynos.some(({ type }) => type === 'web') ? app.web_url : null;
  return {
    apps: [{ name, url, up: dynos.length }],
    notes: source.type === 'git' ? ['Each new commit is deployed within about a minute.'] : [],
  };
}

async function deploy(context: Context, source: AppSource): Promise<unknown> {
  if (source.type === 'git') return setUpRepository(context, source);
  const path = await context.appPath();
  if (source.type === 'image') return deployImage(context, path, { image: source.image, port: source.port });
  const url = `http://${endpointLabel(context.endpoint)}/sources/${source.upload}`;
  return deploySource(context, path, { url, version: null });
}
