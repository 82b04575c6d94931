import type { AddonResource } from '../../../../src/api/addons/addon.ts';
import { untilProvisioned } from '../addons.ts';
import { CliError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';

/** Creates an empty add-on with the app and plan of another. */
export function createBeside(
  { api, screen, world }: Pick<Context, 'api' | 'screen' | 'world'>,
  { app, plan }: AddonResource,
  name: string | undefined,
): Promise<AddonResource> {
  const create = async (): Promise<AddonResource> => {
    const attachment = name === undefined ? {} : { attachment: { name } };
    const made = await api.post(`/apps/${app.id}/addons`, {
      plan: { name: plan.name },
      ...attachment,
    });
    const addon = made.state === 'provisioning' ? await untilProvisioned(api, world, made) : made;
    if (addon.state === 'provisioned') return addon;
    throw new CliError(addon.provision_message ?? `${addon.name} could not be created`);
  };
  return screen.progress(
    `Creating a database on ${screen.app(app.name)}`,
    create,
    (made) => `done, ${made.name} as ${made.config_vars.join(', ')}`,
  );
}
