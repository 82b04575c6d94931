import { randomUUID } from 'node:crypto';
import { Readable } from 'node:stream';
import { explain, PlatformError } from '../../../src/errors.ts';
import type { AddonId } from '../../../src/ids.ts';
import type { Load } from '../../../src/interfaces/addon-provider.ts';
import type { Addon, StoredDump } from '../../../src/ledger/addons/addon-types.ts';
import { recordDeletion } from '../../lib/record-deletion.ts';
import type { ApiRequest } from '../api.ts';

type Trashing = { readonly addon: Addon; readonly trash: boolean; readonly signal: AbortSignal };
type Trashed = { readonly copy: AddonId; readonly stored: StoredDump };

/**
 * Runs a restore, and keeps the data that it replaces in the trash.
 * @returns the restore's warnings, and how to undo it
 */
export async function withTrash(
  request: ApiRequest,
  { addon, trash, signal }: Trashing,
  restore: (hooks: Pick<Load, 'beforeChange' | 'afterRollback'>) => Promise<readonly string[]>,
): Promise<readonly string[]> {
  if (!trash) return restore({});
  let trashed: Trashed | undefined;
  let isRolledBack = false;
  const warnings = await restore({
    beforeChange: async () => void (trashed = await trashReplaced(request, addon, signal)),
    afterRollback: async () => void (isRolledBack = true),
  }).catch(async (error: unknown) => {
    // Only now, because the dump may outlast the load.
    if (isRolledBack && trashed !== undefined) {
      const { copy, stored } = trashed;
      const command = { type: 'addon.replace', app: addon.app, addon: addon.id, copy, stored: null } as const;
      // The load's error matters more, and an entry that stays expires in a week.
      await recordDeletion(request.api, request.command(command), [stored.archive]).catch(() => null);
    }
    throw error;
  });
  if (trashed === undefined) return warnings;
  const undo = `kith backups:restore ${trashed.copy.slice(0, 8)}`;
  return [...warnings, `The previous data is in the trash for a week. To undo the restore, run \`${undo}\``];
}

async function trashReplaced(request: ApiRequest, addon: Addon, signal: AbortSignal): Promise<Trashed> {
  const { addons, blobs } = request.api;
  try {
    const dump = Readable.from(await addons.dump(addon, signal), { objectMode: false });
    const { id: archive, bytes } = await blobs.write(dump).finally(() => dump.destroy());
    const copy = randomUUID() as AddonId;
    const stored = { archive, bytes };
    await request.command({ type: 'addon.replace', app: addon.app, addon: addon.id, copy, stored });
    return { copy, stored };
  } catch (cause) {
    signal.throwIfAborted();
    throw new PlatformError(
      'precondition_failed',
      `Cannot save the present data of "${addon.name}" in the trash: ${explain(cause)}`,
      { hint: 'Nothing was changed. To restore without a way back, add --no-trash', cause },
    );
  }
}
