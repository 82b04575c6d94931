import { randomUUID } from 'node:crypto';
import { Readable } from 'node:stream';
import { explain, PlatformError } from '../../../src/errors.ts';
import type { AddonId } from '../../../src/ids.ts';
import type { Addon } from '../../../src/ledger/addons/addon-types.ts';
import type { ApiRequest } from '../api.ts';

/** Puts a dump of a database into the trash, before a restore replaces its data. */
export async function trashReplaced(request: ApiRequest, addon: Addon, signal: AbortSignal): Promise<void> {
  const { addons, blobs } = request.api;
  try {
    const dump = Readable.from(await addons.dump(addon, signal), { objectMode: false });
    const { id: archive, bytes } = await blobs.write(dump).finally(() => dump.destroy());
    const copy = randomUUID() as AddonId;
    await request.command({
      type: 'addon.replace',
      app: addon.app,
      addon: addon.id,
      copy,
      stored: { archive, bytes },
    });
  } catch (cause) {
    signal.throwIfAborted();
    throw new PlatformError(
      'precondition_failed',
      `Cannot save the present data of "${addon.name}" in the trash: ${explain(cause)}`,
      { hint: 'Nothing was changed. To restore without a way back, add --no-trash', cause },
    );
  }
}
