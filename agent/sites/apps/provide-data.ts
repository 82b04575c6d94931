/* Creates the add-ons and volumes that an order names. Nothing here removes one. */
import { randomBytes } from 'node:crypto';
import { notFound, PlatformError } from '../../../src/errors.ts';
import type { AddonId, AppId, AttachmentId, VolumeId } from '../../../src/ids.ts';
import { findAddonById, isGoing } from '../../../src/ledger/addons/attachments.ts';
import type { Command } from '../../../src/ledger/command.ts';
import { ORDER_USER } from '../../../src/ledger/ordered-apps/ordered-types.ts';
import { writerOf } from '../../../src/ledger/volumes/holders.ts';
import type { Volume } from '../../../src/ledger/volumes/volume-types.ts';
import { uuidOf } from '../../../src/lib/names/uuid-of.ts';
import { keptVars } from '../../../src/sites/apps/adoption.ts';
import { APPS_PART, type AppOrder } from '../../../src/sites/apps/apps-part.ts';
import { derivedId, localAppOf, localIdOf } from '../../../src/ledger/ordered-apps/local-app.ts';
import type { OrderStep } from '../../../src/sites/apps/plan-app.ts';
import { countHosts, type EligibleHost } from '../../../src/sites/apps/site-hosts.ts';
import { volumeNamed } from '../../../src/sites/apps/write-settings.ts';
import { provisionAddon } from '../../lib/provision-addon.ts';
import { writeAll, type OrderParts } from './parts.ts';

/** The app that owns a shared volume may still be downloading its slug. */
const READY_MS = 10 * 60_000;

export async function provideAddon(
  parts: OrderParts,
  step: OrderStep,
  { id: source, plan, as, namespace, options }: AppOrder['addons'][number],
  signal: AbortSignal,
): Promise<void> {
  const { localPeer, addons } = parts;
  const app = step.app.id;
  const attached = (): AddonId | undefined => attachedAs(parts, app, as);
  // An earlier office gave the site the URL of an existing server, which has its data.
  if (keptVars(step.app, step.order).includes(`${as}_URL`)) return;
  const isSpent = (id: AddonId): boolean => {
    const found = findAddonById(localPeer.view(), id);
    return found !== null && (found.refused || isGoing(found));
  };
  // The name decides first, so that a new database at the office does not replace the site's.
  const id = attached() ?? adoptedAddon(parts, step, source) ?? derivedId(source, isSpent);
  if (findAddonById(localPeer.view(), id) === null) mustHaveMajority(parts, `the add-on ${as}`);
  await provisionAddon(parts, { id, app, user: ORDER_USER, plan, as, options }, signal);
  const addon = findAddonById(localPeer.view(), id);
  if (addon === null || attached() !== undefined) return;
  const attach: Command = {
    type: 'attachment.add',
    app,
    attachment: uuidOf('ordered-attachment', `${app}/${as}/${step.app.ordered.revision}`) as AttachmentId,
    addon: id,
    name: as,
    namespace,
    confirm: step.app.name,
    version: addon.configVersion,
    vars: addons.sealVars(addon, app, [{ name: as }]),
  };
  await writeAll(parts, [attach], signal);
}

/** A new volume joins the app's others, because a dyno can only mount those of one host. */
export async function provideVolumes(
  parts: OrderParts,
  { app, order }: OrderStep,
  hosts: readonly EligibleHost[],
  signal: AbortSignal,
): Promise<void> {
  const { localPeer } = parts;
  const own = order.volumes.map((volume) => ({ owner: order.app, volume }));
  const all = [
    ...own,
    ...order.settings.flatMap((each) => (each.kind === 'share' ? (each.value ?? []) : [])),
  ];
  const find = ({ owner, volume }: (typeof own)[number]): Volume | undefined =>
    volumeNamed(localPeer.view(), localIdOf(localPeer.view(), owner), volume);
  const peer =
    all.flatMap((each) => find(each) ?? []).map((volume) => writerOf(volume))[0] ??
    hosts[0]?.peer ??
    localPeer.self;
  for (const { volume: name } of own.filter((each) => find(each) === undefined)) {
    mustHaveMajority(parts, `the volume "${name}"`);
    const volume = derivedId<VolumeId>(`${app.id}/${name}`, (id) => app.destroyedVolumes.has(id));
    const place = { peer, copy: randomBytes(8).toString('hex') };
    const links = order.kept?.find((each) => each.name === name)?.links;
    await writeAll(
      parts,
      [{ type: 'volume.create', app: app.id, volume, name, place, ...(links && { links }) }],
      signal,
    );
  }
  for (const each of all) {
    const isReady = (volume = find(each)): boolean => volume?.ready === true && volume.hold === null;
    if (await localPeer.when(isReady, { withinMs: READY_MS, signal })) continue;
    throw find(each) === undefined
      ? notFound('volume', `The site lacks the app that shares the volume "${each.volume}"`)
      : new PlatformError('unavailable', `The volume "${each.volume}" is not ready yet`);
  }
  for (const { name, links } of order.kept ?? []) {
    const here = find({ owner: order.app, volume: name })?.links ?? [];
    const missing = links.find((link) => !here.includes(link));
    if (missing === undefined) continue;
    throw new PlatformError(
      'conflict',
      `The site's volume "${name}" lacks the link "${missing}", so the app would lose that database. At the site, save the volume's files and destroy it. Then retry the rollout`,
    );
  }
}

function attachedAs({ localPeer }: OrderParts, app: AppId, as: string): AddonId | undefined {
  return localPeer
    .view()
    .apps.get(app)
    ?.attachments.values()
    .find(({ name }) => name === as)?.addon;
}

/** What an adopted app uses in place of the office's add-on `source`. Apps that share it there must share it here. */
function adoptedAddon(
  parts: OrderParts,
  { app: { ordered } }: OrderStep,
  source: AddonId,
): AddonId | undefined {
  const orders = parts.siteLinks.orderOf(ordered.site, APPS_PART)?.apps ?? [];
  return orders.flatMap(({ app, addons }) => {
    const local = localAppOf(parts.localPeer.view(), { id: ordered.site }, app);
    if (local?.ordered?.adoption === undefined) return [];
    return addons.flatMap(({ id, as }) => (id === source ? (attachedAs(parts, local.id, as) ?? []) : []));
  })[0];
}

/** Otherwise each half of a split site would start its own data, and only one could stay. */
function mustHaveMajority({ localPeer }: OrderParts, what: string): void {
  const { alive, all } = countHosts(localPeer.view(), localPeer.peers());
  if (2 * alive > all) return;
  throw new PlatformError(
    'unavailable',
    `Cannot create ${what}: only ${alive} of ${all} hosts can be reached`,
    {
      hint: 'If a host is gone for good, see `kith help peers:remove`',
    },
  );
}
