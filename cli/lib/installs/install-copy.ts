import type { InstallSource } from '../../../src/api/endpoints/installs.ts';
import type { InstallOrder } from '../../../src/api/install-messages.ts';
import type { InstallResult } from '../../../src/api/install.ts';
import { CATALOGUE_FOLDER } from '../deploys/catalogue/entries.ts';
import { confineTo } from '../deploys/compose/file/confinement.ts';
import { copyApp } from '../deploys/copies/copy-app.ts';
import { remoteContext } from './remote-context.ts';

export async function installCopy(
  order: InstallOrder,
  { from, with_data: withData = false }: Extract<InstallSource, { type: 'copy' }>,
): Promise<InstallResult> {
  using _ = confineTo(CATALOGUE_FOLDER);
  const { apps, notes } = await copyApp(remoteContext(order), from, order.body.name, withData);
  return { apps, notes };
}
