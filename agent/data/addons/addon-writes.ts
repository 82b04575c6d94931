import { DRAIN_URL_KEY, parseLogDrainUrl } from '../../../src/lib/names/log-drain-url.ts';
import { PlatformError } from '../../../src/errors.ts';
import type { AppId, LogDrainId, OpId } from '../../../src/ids.ts';
import { ADDON_DRAIN_KEY } from '../../../src/ledger/addons/addon-types.ts';
import type {
  Addon,
  AddonSettlement,
  SealedConfig,
  StoredDump,
} from '../../../src/ledger/addons/addon-types.ts';
import type { Command } from '../../../src/ledger/command.ts';
import type { Sealed } from '../../../src/ledger/values.ts';
import { uuidOf } from '../../../src/lib/names/uuids.ts';
import type { AddonConfig, PlanChangeReply, ProvisionReply } from '../../../src/interfaces/addon-provider.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import { PROVIDER_DOMAIN } from '../../../src/ledger/events/actor.ts';

const FAULT_LENGTH_MAX = 2_000;
const NOTHING_YET = { providerId: null, message: null, drainUrl: null } as const;

/** A command about an add-on, without the fields that name it. */
type AddonChange<Each = Command> = Each extends { type: `addon.${string}` }
  ? Omit<Each, 'app' | 'addon'>
  : never;

/** The add-on worker's ledger writes. They are attributed to a user named after the provider. */
export class AddonWrites {
  readonly #localPeer: LocalPeer;

  constructor(localPeer: LocalPeer) {
    this.#localPeer = localPeer;
  }

  /**
   * Records a provision request before it is sent. If the response is lost, the peer that later destroys the add-on
   * still knows that the resource may exist.
   */
  async asking(addon: Addon): Promise<void> {
    const ops = await this.#settle(addon, { state: 'asking', ...NOTHING_YET });
    if (ops.length > 0) return;
    throw new PlatformError('conflict', `Add-on "${addon.name}" no longer needs provisioning`);
  }

  async provisioned(addon: Addon, reply: ProvisionReply): Promise<void> {
    const { state, id, config, message, logDrainUrl } = reply;
    // Only the provider can fix an invalid URL. Throwing logs the reason and retries the request.
    if (logDrainUrl !== null) parseLogDrainUrl(logDrainUrl);
    const drainUrl =
      logDrainUrl === null ? null : this.#localPeer.seal(addon.id, ADDON_DRAIN_KEY, logDrainUrl);
    await this.#settle(addon, { state, providerId: id, message, drainUrl }, config);
  }

  async refused(addon: Addon, message: string): Promise<void> {
    await this.#settle(addon, { ...NOTHING_YET, state: 'refused', message });
  }

  async deprovisioned(addon: Addon): Promise<void> {
    await this.#settle(addon, { state: 'deprovisioned', ...NOTHING_YET });
  }

  /** Records the provider's response to a plan change. */
  async planAnswered(
    addon: Addon,
    change: OpId,
    answer: PlanChangeReply | { readonly refused: string },
  ): Promise<void> {
    const said =
      'refused' in answer
        ? { done: false, message: answer.refused, config: {} }
        : { done: true, message: answer.message, config: this.#seal(addon, answer.config ?? {}) };
    await this.#record(addon, { type: 'addon.answer', change, ...said });
  }

  async rotated(
    addon: Addon,
    rotation: OpId,
    stage: 'released' | 'ended',
    config: AddonConfig = {},
  ): Promise<void> {
    await this.#record(addon, { type: 'addon.rotated', rotation, stage, config: this.#seal(addon, config) });
  }

  /** @param vars the add-on's config vars, named and sealed for `app` */
  async synced(addon: Addon, app: AppId, vars: SealedConfig): Promise<void> {
    const version = addon.configVersion;
    await this.command(addon, { type: 'attachment.sync', app, addon: addon.id, version, vars });
  }

  /** Adds a log drain with the provider's URL to the app. It takes the add-on's id, so retries add no duplicate. */
  async drainAdded(addon: Addon, url: Sealed): Promise<void> {
    const localPeer = this.#localPeer;
    await this.command(addon, {
      type: 'drain.add',
      app: addon.app,
      drain: addon.id as string as LogDrainId,
      token: drainToken(addon),
      url: localPeer.seal(addon.app, DRAIN_URL_KEY, localPeer.open(addon.id, ADDON_DRAIN_KEY, url)),
      addon: addon.id,
    });
  }

  async givenUp(addon: Addon, reason: string): Promise<void> {
    await this.#record(addon, { type: 'addon.destroy', force: true, reason });
  }

  /** @param fault why the dump could not be stored */
  async dumped(addon: Addon, stored: StoredDump | null, fault: string | null): Promise<void> {
    const said = fault?.slice(0, FAULT_LENGTH_MAX) ?? null;
    await this.#record(addon, { type: 'addon.dump', stored, fault: said });
  }

  command({ service }: Addon, command: Command): Promise<readonly OpId[]> {
    return this.#localPeer.command(command, { user: service + PROVIDER_DOMAIN, request: null });
  }

  #record(addon: Addon, change: AddonChange): Promise<readonly OpId[]> {
    return this.command(addon, { ...change, app: addon.app, addon: addon.id });
  }

  #settle(addon: Addon, settlement: AddonSettlement, config: AddonConfig = {}): Promise<readonly OpId[]> {
    return this.#record(addon, { type: 'addon.settle', ...settlement, config: this.#seal(addon, config) });
  }

  #seal(addon: Addon, config: AddonConfig): SealedConfig {
    const localPeer = this.#localPeer;
    return Object.fromEntries(
      Object.entries(config).map(([key, value]) => [key, localPeer.seal(addon.id, key, value)]),
    );
  }
}

/** Derived from the add-on's id, because the provider needs the token before the log drain exists. */
export function drainToken({ id }: Addon): string {
  return `d.${uuidOf('log drain', id)}`;
}
