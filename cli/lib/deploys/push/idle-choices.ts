/* Warnings about build settings that another setting overrides. The setting is saved, so a failed lookup is ignored. */
import { orAbsent } from '../../api/or-absent.ts';
import type { Context } from '../../line/context.ts';
import { readLayout } from './layout.ts';

export async function warnOfDockerfile(context: Context): Promise<void> {
  const layout = await readLayout(context).catch(() => null);
  if (layout?.dockerfile == null) return;
  context.screen.warn(
    `This has no effect while the app has the setting dockerfile. To remove it: kith builds:unset dockerfile -a ${await context.app()}`,
  );
}

export async function warnOfNoImage(context: Context): Promise<void> {
  const { api, screen } = context;
  const [buildpacks, layout, peers] = await Promise.all([
    api.get(await context.appPath('/buildpack-installations')).catch(() => []),
    readLayout(context).catch(() => null),
    api.get('/kith/peers').catch(() => []),
  ]);
  if (buildpacks.length > 0 && layout?.dockerfile == null)
    screen.warn(
      `This has no effect while the app has buildpacks set. To remove them: kith buildpacks:clear -a ${await context.app()}`,
    );
  if (peers.length > 0 && peers.every(({ runtime }) => runtime === 'process'))
    screen.warn('No host uses Docker, so none can build or run an image. See why with `kith stack`');
}

export async function warnOfNoRepository(context: Context): Promise<void> {
  const path = `/kith${await context.appPath('/repository')}` as const;
  if ((await orAbsent(context.api.get(path)).catch(() => undefined)) !== null) return;
  context.screen.warn(
    `The setting watch has no effect on git push. It applies once you connect a repository: kith repo:connect URL -a ${await context.app()}`,
  );
}
