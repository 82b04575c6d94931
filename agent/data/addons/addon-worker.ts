/*
 * The life of an add-on:
 *
 * 1. `agent/api/resources/addons.ts` writes `addon.create` and waits for the outcome. If two peers pick the same name,
 *    `src/ledger/addons/addon-names.ts` resolves the conflict.
 * 2. An add-on with pending work is a duty (`src/ledger/addons/addon-work.ts`): one live peer handles it, and another
 *    takes over if that peer dies. This worker gets each step from `nextAddonStep`, calls the provider
 *    (`agent/data/addons/http-provider.ts` or `agent/data/databases/database-providers.ts`) and records the result
 *    (`agent/data/addons/addon-writes.ts`).
 * 3. Concurrent `addon.settle` results are all kept (`src/ledger/addons/fold-addon.ts`). An add-on counts as
 *    deprovisioned only if the peer that reported this had seen every provisioning under its id. A peer writes `asking`
 *    before a request that may create a resource, so this also covers lost responses. But a peer that is cut off, and is
 *    removed before it reconnects, leaves what it has created at the provider.
 * 4. Attachments are part of an app's releases and merge key by key (`src/ledger/releases/config-snapshot.ts`). A
 *    release records the add-on's `configVersion`, and `attachment.sync` updates apps with another version. A release
 *    marked `runsCommand` waits for the release command. Values are sealed for the add-on, then again for each app
 *    (`agent/data/addons/agent-addons.ts`).
 * 5. A rotation (`src/ledger/addons/rotation.ts`) creates new credentials beside the old ones, releases them, and
 *    revokes the old ones once no dyno uses them (`agent/data/addons/old-dynos.ts`).
 * 6. When a database add-on is destroyed, `lastDump` revokes its credentials and its data is saved as a blob
 *    (`agent/data/addons/last-dumps.ts`). The drop waits for the `addon.dump` op that names the blob. An `addon.create` with
 *    `from` restores that data.
 * 7. These steps also start, resize and remove a Redis add-on's server (`agent/data/databases/redis/agent-redis-servers.ts`).
 */

import { ENGINES } from '../../../src/lib/databases/engines.ts';
import type { Logger } from 'pino';
import { z } from 'zod';
import { backOffMs, type BackOff } from '../../../src/back-off.ts';
import { explain, PlatformError } from '../../../src/errors.ts';
import type { AddonId, AppId } from '../../../src/ids.ts';
import { ADDON_OPTIONS_KEY } from '../../../src/ledger/addons/addon-types.ts';
import type { Addon } from '../../../src/ledger/addons/addon-types.ts';
import { nextAddonStep } from '../../../src/ledger/addons/addon-work.ts';
import type { AddonStep } from '../../../src/ledger/addons/addon-work.ts';
import { attachedHere, findAddonById } from '../../../src/ledger/addons/attachments.ts';
import { isDumped } from '../../../src/ledger/addons/decide-dump.ts';
import type { Rotation } from '../../../src/ledger/addons/rotation.ts';
import type { Duty } from '../../../src/ledger/duty.ts';
import { closedBy } from '../../../src/ledger/volumes/recovery.ts';
import { assertNever } from '../../../src/step.ts';
import type {
  AddonConfig,
  AddonProvider,
  PlanChangeReply,
  ProvisionReply,
  ProvisionRequest,
} from '../../../src/interfaces/addon-provider.ts';
import type { Servers } from '../../../src/interfaces/servers.ts';
import type { LocalPeer } from '../../../src/interfaces/local-peer.ts';
import { logInputUrl } from '../lib/log-input.ts';
import { AddonWrites, drainToken } from './addon-writes.ts';
import type { AgentAddons } from './agent-addons.ts';
import type { LastDumps } from './last-dumps.ts';
import { oldDynosRun } from './old-dynos.ts';
import type { Setbacks } from '../../../src/interfaces/setbacks.ts';
import type { RedisServers } from '../../../src/interfaces/redis-servers.ts';
import { serverAt } from '../../../src/lib/databases/servers.ts';
import { isSafeKey } from '../../../src/ledger/thefts/exposed.ts';
import { copiedLogins, copiedUrls } from './copied-logins.ts';
import { awaitedAttachments, lostSource } from '../../../src/ledger/apps/trash/awaited-data.ts';
import { leadOf, reachesServers } from '../../../src/peer/updates/job-fence.ts';

/** Heroku's time limits for a provider's response and for an add-on to become ready. */
const CALL_MS = 25_000;
const PROVISION_MS = 12 * 60 * 60_000;
const RETRY: BackOff = { firstMs: 1_000, maxMs: 60_000 };
const ASK_AGAIN_MS = 2_000;
/** How long old credentials may stay valid. A forgotten `kith run bash` must not keep them alive forever. */
const ROTATION_MS = 30 * 60_000;
/** Apps may be locked out during a move, so one that keeps failing is given up. */
const MOVE_MS = 3 * 60_000;

const options = z.record(z.string(), z.string());

export type AddonWorkerParts = {
  readonly localPeer: LocalPeer;
  readonly addons: AgentAddons;
  readonly servers: Pick<Servers, 'startsFor' | 'startFor'>;
  readonly redisServers?: RedisServers;
  readonly dumps: LastDumps;
  readonly setbacks?: Setbacks;
  readonly log: Logger;
};

/**
 * Performs an add-on's pending steps with its provider, one at a time. Each step is recorded in the ledger when it
 * completes, so a peer that takes over repeats the request of the unfinished step.
 */
export class AddonWorker {
  readonly #parts: AddonWorkerParts;
  readonly #writes: AddonWrites;

  constructor(parts: AddonWorkerParts) {
    this.#parts = parts;
    this.#writes = new AddonWrites(parts.localPeer);
  }

  async work(duty: Duty, signal: AbortSignal): Promise<void> {
    const id = duty.key as AddonId;
    let failures = 0;
    for (;;) {
      signal.throwIfAborted();
      const { addon, step } = this.#look(id);
      if (addon === null || step === null) return;
      try {
        await this.#perform(addon, step, signal);
        failures = 0;
        this.#parts.setbacks?.succeeded(duty);
      } catch (err) {
        signal.throwIfAborted();
        failures += 1;
        this.#parts.setbacks?.failed(duty, err);
        const waitMs = backOffMs(RETRY, failures, Math.random());
        this.#parts.log.warn(
          { addon: addon.name, step: step.do, retryMs: waitMs, err },
          'add-on step failed',
        );
        await this.#pause(id, step, waitMs, signal);
      }
    }
  }

  #look(id: AddonId): { addon: Addon | null; step: AddonStep | null } {
    const view = this.#parts.localPeer.view();
    const addon = findAddonById(view, id);
    return { addon, step: addon === null ? null : nextAddonStep(view, addon) };
  }

  /** Waits for `waitMs`, or until the add-on's next step changes. */
  async #pause(id: AddonId, step: AddonStep, waitMs: number, signal: AbortSignal): Promise<void> {
    await this.#parts.localPeer.when(() => this.#look(id).step?.do !== step.do, { withinMs: waitMs, signal });
  }

  async #perform(addon: Addon, step: AddonStep, signal: AbortSignal): Promise<void> {
    switch (step.do) {
      case 'provision':
        return this.#awaitsSource(addon) ? this.#awaitSource(addon, signal) : this.#provision(addon, signal);
      case 'await':
        return this.#await(addon, step, signal);
      case 'change-plan':
        return this.#changePlan(addon, step, signal);
      case 'sync':
        return this.#sync(addon, step.app, signal);
      case 'detach': {
        const { app, attachment } = step;
        await this.#writes.command(addon, { type: 'attachment.remove', app, attachment });
        return;
      }
      case 'add-drain':
        return this.#writes.drainAdded(addon, step.url);
      case 'remove-drain':
        await this.#writes.command(addon, { type: 'drain.remove', app: addon.app, drain: step.drain });
        return;
      case 'rotate':
        // A new login would let the app write before its data is complete.
        if (closedBy(this.#parts.localPeer.view(), addon.id) !== undefined)
          return this.#pause(addon.id, step, ASK_AGAIN_MS, signal);
        return this.#rotate(addon, step.rotation, signal);
      case 'end-rotation':
        return this.#endRotation(addon, step, signal);
      case 'deprovision':
        return this.#deprovision(addon, signal);
      default:
        return assertNever(step);
    }
  }

  /** An app may be restored before its database has reached the trash. */
  #awaitsSource({ isHeir, from }: Addon): boolean {
    return isHeir === true && from !== null && this.#look(from).addon?.state !== 'deprovisioned';
  }

  async #awaitSource(addon: Addon, signal: AbortSignal): Promise<void> {
    await this.#parts.localPeer.when(() => !this.#awaitsSource(addon), { withinMs: ASK_AGAIN_MS, signal });
  }

  async #provision(addon: Addon, signal: AbortSignal): Promise<void> {
    if (isOverdue(addon)) return this.#giveUp(addon, signal);
    if (this.#parts.servers.startsFor(addon)) return this.#startServer(addon, signal);
    if (!addon.accepted) await this.#writes.asking(addon);
    const request = this.#provisionRequest(addon);
    const { dataKey } = this.#parts.localPeer.view();
    const reply = await orRefusal(this.#ask(addon, request, signal));
    const refused = 'refused' in reply ? reply.refused : await this.#refill(addon, reply.config, signal);
    this.#mustBeSecret(dataKey);
    if (refused !== null) {
      mustNotBeHeir(addon, refused);
      // Another peer may have succeeded meanwhile.
      const servers = this.#look(addon.id).addon?.accepted === false ? this.#redisServers(addon) : undefined;
      if (servers !== undefined)
        await orRefusal(servers.remove(addon, within(CALL_MS, signal)).then(() => ({})));
      await this.#refuse(addon, refused);
    } else if (!('refused' in reply)) await this.#writes.provisioned(addon, reply);
  }

  async #ask(addon: Addon, request: ProvisionRequest, signal: AbortSignal): Promise<ProvisionReply> {
    const note = await this.#redisServers(addon)?.prepare(addon, request.options, signal);
    const reply = await this.#providerOf(addon).provision(request, within(CALL_MS, signal));
    return { ...reply, message: reply.message ?? note ?? null };
  }

  async #startServer(addon: Addon, signal: AbortSignal): Promise<void> {
    const { servers } = this.#parts;
    try {
      await servers.startFor(addon, signal);
    } catch (error) {
      signal.throwIfAborted();
      if (!(error instanceof PlatformError) || error.code !== 'setup_failed') throw error;
      mustNotBeHeir(addon, explain(error));
      // An admin may have set another server meanwhile.
      if (servers.startsFor(addon)) await this.#refuse(addon, explain(error));
    }
  }

  /**
   * Loads a destroyed add-on's data into an add-on that is being restored from the trash, before any app can use it. If
   * the provider rejects the dump, the new resource is deprovisioned.
   * @returns why the restore failed, or null if it succeeded or was not needed
   */
  async #refill(addon: Addon, config: AddonConfig, signal: AbortSignal): Promise<string | null> {
    if (addon.from === null || addon.accepted) return null;
    const provider = this.#providerOf(addon);
    const stored = findAddonById(this.#parts.localPeer.view(), addon.from)?.dump?.stored ?? null;
    if (stored === null && addon.isHeir === true) return null;
    if (stored === null || provider.refill === undefined)
      return 'The data to restore is no longer in the trash';
    const dump = await this.#parts.dumps.open(stored, signal);
    await this.#mustBeUnused(addon, config, signal);
    const filled = provider.refill({ uuid: addon.id, config }, dump, signal).then(() => ({}));
    const answer = await orRefusal<object>(filled);
    if (!('refused' in answer)) return null;
    await this.#mustBeUnused(addon, config, signal);
    await provider.deprovision({ uuid: addon.id }, within(CALL_MS, signal));
    return answer.refused;
  }

  /** While this peer was cut off, another may have filled the database and given it to its app. */
  async #mustBeUnused({ id, name }: Addon, config: AddonConfig, signal: AbortSignal): Promise<void> {
    const { localPeer } = this.#parts;
    const peers = await localPeer.catchUp(signal);
    const view = localPeer.view();
    const servers = Object.values(config).flatMap((url) => serverAt(view, URL.parse(url)) ?? []);
    if (this.#look(id).addon?.accepted !== false)
      throw new PlatformError('conflict', `Another host has restored "${name}"`);
    if (!reachesServers(view, peers, servers))
      throw new PlatformError('unavailable', `The host of "${name}" does not answer`);
  }

  #provisionRequest(addon: Addon): ProvisionRequest {
    const { addons, localPeer } = this.#parts;
    const self = localPeer.peers().find(({ peer }) => peer === localPeer.self);
    const api = self?.facts?.addrs.api ?? '127.0.0.1';
    const code = addons.tokens.make('code', addon.id, Date.now());
    return {
      uuid: addon.id,
      name: addon.name,
      plan: addon.plan,
      region: 'amazon-web-services::us-east-1',
      callbackUrl: `http://${api}/addons/${addon.id}`,
      options: options.parse(JSON.parse(localPeer.open(addon.id, ADDON_OPTIONS_KEY, addon.options))),
      oauthGrant: { code: code.text, expiresAt: code.until },
      logInputUrl: logInputUrl(localPeer, addon.id, api),
      logDrainToken: drainToken(addon),
    };
  }

  /** Waits for the provider to call back. */
  async #await(addon: Addon, step: AddonStep, signal: AbortSignal): Promise<void> {
    if (isOverdue(addon)) return this.#giveUp(addon, signal);
    // Throws if the provider is no longer registered.
    this.#providerOf(addon);
    await this.#pause(addon.id, step, ASK_AGAIN_MS, signal);
  }

  #refuse(addon: Addon, reason: string): Promise<void> {
    // The user who created the add-on is still waiting for a prompt answer.
    if (addon.accepted || this.#parts.servers.startsFor(addon) || Date.now() - addon.createdAt > CALL_MS)
      this.#parts.setbacks?.failed({ kind: 'provision', key: addon.id }, reason, true);
    return this.#writes.refused(addon, reason);
  }

  /** This destroys the add-on, which the other side of a split may have been using for hours. */
  async #giveUp(addon: Addon, signal: AbortSignal): Promise<void> {
    const peers = await this.#parts.localPeer.catchUp(signal);
    if (this.#look(addon.id).addon?.state !== 'provisioning') return;
    if (leadOf(peers) <= 0)
      throw new PlatformError(
        'unavailable',
        'It is overdue, but a host that cannot be reached may have finished it',
      );
    const hours = PROVISION_MS / 3_600_000;
    const reason = `The provider did not finish provisioning within ${hours} hours.`;
    this.#parts.setbacks?.failed({ kind: 'provision', key: addon.id }, reason, true);
    return this.#writes.givenUp(addon, reason);
  }

  async #changePlan(
    addon: Addon,
    { change, plan }: Extract<AddonStep, { do: 'change-plan' }>,
    signal: AbortSignal,
  ): Promise<void> {
    const request = { uuid: addon.id, plan };
    const ask = async (): Promise<PlanChangeReply> => {
      await this.#redisServers(addon)?.resize(addon, plan, signal);
      return this.#providerOf(addon).changePlan(request, within(CALL_MS, signal));
    };
    await this.#writes.planAnswered(addon, change, await orRefusal(ask()));
  }

  async #sync(addon: Addon, appId: AppId, signal: AbortSignal): Promise<void> {
    const { localPeer, addons } = this.#parts;
    const app = localPeer.view().apps.get(appId);
    if (app === undefined) return;
    const vars = addons.sealVars(addon, appId, attachedHere(app, addon.id));
    if (awaitedAttachments(app).some((each) => each.addon === addon.id)) {
      // The new vars would start the app on an empty database.
      if (lostSource(localPeer.view(), addon) !== null)
        return this.#pause(addon.id, { do: 'sync', app: appId }, ASK_AGAIN_MS, signal);
      return this.#writes.synced(addon, appId, { ...copiedUrls(localPeer, addon, app), ...vars });
    }
    const config = copiedLogins(localPeer, addon, app);
    if (Object.keys(config).length > 0)
      await this.#writes.command(addon, { type: 'config.patch', app: appId, config });
    await this.#writes.synced(addon, appId, vars);
  }

  async #rotate(addon: Addon, rotation: Rotation, signal: AbortSignal): Promise<void> {
    const { id } = rotation;
    const { dataKey } = this.#parts.localPeer.view();
    const request = { uuid: addon.id, config: this.#parts.addons.configOf(addon), generation: id };
    const config =
      (await this.#move(addon, rotation, signal)) ??
      (await this.#providerOf(addon).rotate?.(request, within(CALL_MS, signal)));
    this.#mustBeSecret(dataKey);
    await this.#writes.rotated(addon, id, 'released', config);
  }

  /** A password that derives from a stolen key would look safe if it were sealed with the next one. */
  #mustBeSecret(derivedFrom: string | null): void {
    const view = this.#parts.localPeer.view();
    if (view.dataKey === derivedFrom || isSafeKey(view, derivedFrom)) return;
    throw new PlatformError('unavailable', 'The data key was replaced during the request');
  }

  /** Returns null if the add-on stays on its server. */
  async #move(addon: Addon, rotation: Rotation, signal: AbortSignal): Promise<AddonConfig | null> {
    const servers = this.#redisServers(addon);
    if (servers === undefined) return null;
    const { localPeer, setbacks, log } = this.#parts;
    const work = { kind: 'reaction', key: `move ${addon.name} to its own server` } as const;
    // The add-on may be destroyed meanwhile, or moved by another peer.
    const over = new AbortController();
    const wanted = AbortSignal.any([signal, over.signal]);
    const end = (): void => over.abort();
    const isOver = (): boolean => {
      const now = this.#look(addon.id).addon;
      return now?.state !== 'provisioned' || now.rotation?.id !== rotation.id;
    };
    localPeer.when(isOver, { withinMs: Infinity, signal: wanted }).then(end, end);
    try {
      const config = await servers.move(addon, rotation, wanted);
      if (config !== null) setbacks?.succeeded(work);
      return config;
    } catch (err) {
      wanted.throwIfAborted();
      if (!isRefusal(err) && Date.now() - rotation.at < MOVE_MS) throw err;
      if (!(await servers.giveUpMove(addon, rotation, signal))) throw err;
      log.warn({ addon: addon.name, err }, 'giving up the move of an add-on');
      setbacks?.failed(work, err, true);
      return null;
    } finally {
      end();
    }
  }

  /** Revokes the old credentials once no dyno uses them, or after `ROTATION_MS`. */
  async #endRotation(
    addon: Addon,
    step: Extract<AddonStep, { do: 'end-rotation' }>,
    signal: AbortSignal,
  ): Promise<void> {
    const { id, at } = step.rotation;
    if (await this.#redisServers(addon)?.endMove(addon, signal))
      return this.#writes.rotated(addon, id, 'ended');
    const isUsed = Date.now() - at < ROTATION_MS && oldDynosRun(this.#parts.localPeer, addon.id);
    if (isUsed) return this.#pause(addon.id, step, ASK_AGAIN_MS, signal);
    const request = { uuid: addon.id, config: this.#parts.addons.configOf(addon) };
    await this.#providerOf(addon).endOthers?.(request, within(CALL_MS, signal));
    await this.#writes.rotated(addon, id, 'ended');
  }

  async #deprovision(addon: Addon, signal: AbortSignal): Promise<void> {
    if (addon.accepted && !isDumped(addon) && this.#providerOf(addon).lastDump !== undefined) {
      return this.#storeData(addon, signal);
    }
    const request = { uuid: addon.id };
    const isRemoved = await this.#redisServers(addon)?.remove(addon, within(CALL_MS, signal));
    if (isRemoved !== true) await this.#providerOf(addon).deprovision(request, within(CALL_MS, signal));
    await this.#writes.deprovisioned(addon);
  }

  /** Saves the add-on's data to the trash. The database is dropped only after the ledger has recorded the dump. */
  async #storeData(addon: Addon, signal: AbortSignal): Promise<void> {
    try {
      const dump = await this.#providerOf(addon).lastDump?.({ uuid: addon.id }, signal);
      const stored = dump == null ? null : await this.#parts.dumps.store(dump, signal);
      await this.#writes.dumped(addon, stored, null);
    } catch (error) {
      signal.throwIfAborted();
      await this.#writes.dumped(addon, null, explain(error));
      throw error;
    }
  }

  #redisServers({ service }: Addon): RedisServers | undefined {
    return service === ENGINES.redis.provider ? this.#parts.redisServers : undefined;
  }

  #providerOf({ service }: Addon): AddonProvider {
    return this.#parts.addons.providerOf(service);
  }
}

/** Giving up would start a restored app without its database, so the step is retried, and `doctor` shows why. */
function mustNotBeHeir({ isHeir }: Addon, refusal: string): void {
  if (isHeir === true) throw new PlatformError('unavailable', refusal);
}

function isOverdue(addon: Addon): boolean {
  return addon.isHeir !== true && Date.now() - addon.createdAt > PROVISION_MS;
}

function within(ms: number, signal: AbortSignal): AbortSignal {
  return AbortSignal.any([signal, AbortSignal.timeout(ms)]);
}

/** Returns a provider's refusal as a result, because it is final. Other errors are rethrown for a retry. */
async function orRefusal<T extends object>(asked: Promise<T>): Promise<T | { readonly refused: string }> {
  try {
    return await asked;
  } catch (error) {
    if (!isRefusal(error)) throw error;
    return { refused: explain(error) };
  }
}

function isRefusal(error: unknown): boolean {
  return error instanceof PlatformError && (error.code === 'invalid_params' || error.code === 'setup_failed');
}
