import { PlatformError } from '../../src/errors.ts';
import type { AddonId, AppId, AttachmentId } from '../../src/ids.ts';
import { ADDON_OPTIONS_KEY } from '../../src/ledger/addons/addon-types.ts';
import type { Addon } from '../../src/ledger/addons/addon-types.ts';
import { nextAddonStep } from '../../src/ledger/addons/addon-work.ts';
import { findAddonById, freeAttachmentName } from '../../src/ledger/addons/attachments.ts';
import type { UserEmail } from '../../src/ledger/values.ts';
import { addonNameOf } from '../../src/api/addons/addon-name.ts';
import { mustFindPlan } from '../../src/api/addons/addon-service.ts';
import { uuidOf } from '../../src/lib/names/uuids.ts';
import type { Addons } from '../../src/interfaces/addons.ts';
import type { LocalPeer } from '../../src/interfaces/local-peer.ts';

export type ProvisionParts = {
  readonly localPeer: Pick<LocalPeer, 'when' | 'view' | 'command' | 'seal'>;
  readonly addons: Pick<Addons, 'services'>;
};

export type ProvisionWish = {
  readonly id: AddonId;
  readonly app: AppId;
  readonly user: UserEmail;
  readonly plan: string;
  readonly as: string | null;
  /** A JSON object. */
  readonly options: string;
};

/** If an add-on takes longer, the caller's next attempt resumes the wait. */
const WAIT_MS = 10 * 60_000;

/** Creates the add-on unless its id exists, and waits until it is ready. */
export async function provisionAddon(
  parts: ProvisionParts,
  wish: ProvisionWish,
  signal: AbortSignal,
): Promise<void> {
  if (find(parts, wish.id) === null) await ask(parts, wish);
  const isDone = await parts.localPeer.when(() => isMade(parts, wish.id), { withinMs: WAIT_MS, signal });
  if (!isDone) throw new PlatformError('unavailable', `The add-on "${wish.plan}" is not ready yet`);
}

async function ask(
  { localPeer, addons }: ProvisionParts,
  { id: addon, app, user, plan: named, as, options }: ProvisionWish,
): Promise<void> {
  const { service, plan } = mustFindPlan(addons.services(), named);
  const attachment = uuidOf('setup-attachment', addon) as AttachmentId;
  const now = localPeer.view().apps.get(app);
  const free =
    now === undefined ? '' : freeAttachmentName(now, service.prefix, service.id, attachment, named);
  await localPeer.command(
    {
      type: 'addon.create',
      app,
      addon,
      name: addonNameOf(service.id, addon),
      service: service.id,
      plan: plan.name,
      prefix: service.prefix,
      willSet: service.configVars,
      options: localPeer.seal(addon, ADDON_OPTIONS_KEY, options),
      attachment: { id: attachment, name: as ?? free },
      // A review app may already have this config var. The add-on was requested, so overwrite the var.
      confirm: now?.name ?? null,
    },
    { user, request: null },
  );
}

/** @throws PlatformError if the provider rejected the add-on, or it was destroyed */
function isMade(parts: ProvisionParts, id: AddonId): boolean {
  const addon = find(parts, id);
  if (addon === null) return false;
  if (addon.refused || addon.state === 'deprovisioned' || addon.state === 'deprovisioning') {
    throw new PlatformError(
      'invalid_params',
      addon.message ?? `The add-on "${addon.name}" could not be provisioned`,
    );
  }
  return addon.state === 'provisioned' && nextAddonStep(parts.localPeer.view(), addon) === null;
}

function find({ localPeer }: ProvisionParts, id: AddonId): Addon | null {
  return findAddonById(localPeer.view(), id) ?? null;
}
