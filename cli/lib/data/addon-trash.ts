import type { TrashedAddonResource } from '../../../src/api/addons/addon-trash.ts';
import type { AddonResource } from '../../../src/api/addons/addon.ts';
import type { Client } from '../api/client.ts';
import { orAbsent } from '../api/or-absent.ts';
import { poll } from '../api/poll.ts';
import { CliError } from '../line/cli-error.ts';
import type { Context } from '../line/context.ts';
import type { World } from '../line/world.ts';
import { addonPath, untilProvisioned, WAIT_MS } from './addons.ts';

const PATH = '/kith/addon-trash';

/** Lists destroyed add-ons whose data is still kept. */
export function listTrash(api: Client): Promise<readonly TrashedAddonResource[]> {
  return api.get(PATH);
}

/** Creates a destroyed add-on again, and waits until it has its data. */
export async function restoreTrashed(
  { api, screen, world }: Pick<Context, 'api' | 'screen' | 'world'>,
  name: string,
  flags: Readonly<Partial<Record<'app' | 'as' | 'confirm', string | undefined>>>,
): Promise<void> {
  const made = await screen.progress(`Restoring ${screen.paintErr.cyan(name)}`, async () => {
    const addon = await api.post(`${PATH}/${encodeURIComponent(name)}/actions/restore`, {
      ...(flags.app === undefined ? {} : { app: flags.app }),
      ...(flags.as === undefined ? {} : { attachment: { name: flags.as } }),
      ...(flags.confirm === undefined ? {} : { confirm: flags.confirm }),
    });
    return addon.state === 'provisioning' ? untilProvisioned(api, world, addon) : addon;
  });
  if (screen.isJson) return screen.json(made);
  if (made.state !== 'provisioned') {
    throw new CliError(`${made.name} could not be restored`, {
      hint: 'Its data is still in the trash: kith backups',
    });
  }
  screen.line(`Restored ${made.name} on ⬢ ${made.app.name} as ${made.config_vars.join(', ')}`);
}

/** @throws CliError if the add-on stays because its data cannot be copied to the trash */
export function untilDestroyed(api: Client, world: World, addon: AddonResource): Promise<AddonResource> {
  return poll<AddonResource>(
    async () => {
      if ((await orAbsent(api.get(addonPath(addon)))) === null) return { ...addon, state: 'deprovisioned' };
      const fault = (await listTrash(api)).find(({ id }) => id === addon.id)?.fault ?? null;
      if (fault === null) return null;
      throw new CliError(
        `"${addon.name}" still exists because it could not be copied to the trash: ${fault}`,
        {
          hint: 'See `kith backups`',
        },
      );
    },
    {
      everyMs: world.pollMs,
      withinMs: WAIT_MS,
      lateMessage: `"${addon.name}" is not destroyed after an hour`,
      hint: 'The provider is still working on it. Check `kith addons:info ADDON`',
    },
  );
}
