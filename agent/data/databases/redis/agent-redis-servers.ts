/*
 * Gives each Redis add-on a server to itself (`src/data/databases/redis/extra-servers.ts`). Extra servers are modelled on the
 * provider's, because that is where an admin has made their choices.
 *
 * A move is a rotation of credentials, for an add-on that has an extra server but does not use it yet:
 *
 * 1. The new server and its follower start, while the apps still use the old one.
 * 2. The old login is disabled, so no write follows the copy. The keys are copied and verified (`move-keys.ts`).
 * 3. The rotation releases a login on the new server. If the move has failed, it releases one on the old server.
 * 4. The old server lets only one of these happen. The copy that the released URL does not name is deleted.
 */
import { ENGINES } from '../../../../src/lib/databases/engines.ts';
import { addonNameOf } from '../../../../src/api/addons/addon-name.ts';
import type { RedisResource } from '../../../../src/api/addons/redis.ts';
import { mustFindApp, runningStack } from '../../../../src/api/app.ts';
import { serverStatus } from '../../../../src/api/servers/server-status.ts';
import { repositoryName, scheduleId } from '../../../../src/ledger/backups/schedule-names.ts';
import { beganInDatabaseZero } from '../../../../src/data/databases/redis/database-zero.ts';
import {
  extraServerOf,
  extraServersOf,
  nextServerId,
} from '../../../../src/data/databases/redis/extra-servers.ts';
import {
  dataMiB,
  DEFAULT_PLAN,
  DEFAULT_POLICY,
  mustBePolicy,
  POLICIES,
  policyIn,
  sizeOfPlan,
} from '../../../../src/data/databases/redis/plans.ts';
import {
  ADDON_VAR,
  POLICY_VAR,
  SERVER_TYPE,
  serverVolume,
  soleReservationMiB,
  takesOrders,
  isKithServer,
} from '../../../../src/lib/databases/servers.ts';
import { scriptsObstacle } from '../../../../src/data/databases/setup/scripts-build.ts';
import { bundledScripts } from '../../../../src/lib/databases/bundled-scripts.ts';
import { chooseHost, hostBeside, type HostTest } from '../../../../src/data/databases/setup/choose-host.ts';
import { SETUP_STEPS } from '../../../../src/data/databases/setup/setup-types.ts';
import { UP_MS } from '../../../../src/data/databases/setup/take-steps.ts';
import { DEFAULT_SIZE, sizeOf, type DynoSize } from '../../../../src/dyno-sizes.ts';
import { PlatformError } from '../../../../src/errors.ts';
import type { AppId, PeerId } from '../../../../src/ids.ts';
import type { AddonConfig } from '../../../../src/interfaces/addon-provider.ts';
import type { RedisServers } from '../../../../src/interfaces/redis-servers.ts';
import type { Addon } from '../../../../src/ledger/addons/addon-types.ts';
import { findAddonById, liveAddons } from '../../../../src/ledger/addons/attachments.ts';
import type { Rotation } from '../../../../src/ledger/addons/rotation.ts';
import type { App } from '../../../../src/ledger/apps/app-types.ts';
import type { Command } from '../../../../src/ledger/command.ts';
import type { UserEmail } from '../../../../src/ledger/values.ts';
import { writerOf } from '../../../../src/ledger/volumes/holders.ts';
import type { AddressHere } from '../address-here.ts';
import { secretMaker } from '../secret-maker.ts';
import type { AgentServers, ServersParts } from '../setup/agent-servers.ts';
import { adminUrl, configVar, pointsAt } from './extra-server-url.ts';
import { forgetCopy, isCopied, decideMove } from './move-keys.ts';
import { claimAlone, FIRST_DATABASE } from './redis-databases.ts';
import { RedisServer } from './redis-server.ts';
import { Redis } from './redis.ts';
import { memoryObstacle } from '../../../../src/data/databases/follower-hosts.ts';
import { currentSlug } from '../../../../src/ledger/releases/current-release.ts';
import { nearApp } from '../../../../src/hosts/nearness/near-app.ts';
import { areNear } from '../../../../src/hosts/nearness/places.ts';
import { SERVER_OWNER } from '../../../../src/ledger/events/actor.ts';

const CALL_MS = 25_000;

type Parts = Pick<ServersParts, 'localPeer' | 'survey'> & {
  readonly addons: { serverApp(service: string): AppId | null; configOf(addon: Addon): AddonConfig };
  readonly servers: Pick<AgentServers, 'advance' | 'untilUp'>;
  readonly here: AddressHere;
};

export class AgentRedisServers implements RedisServers {
  readonly #parts: Parts;

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  describe(addon: Addon): RedisResource {
    const app = this.#serverOf(addon);
    const isChanging = addon.rotation !== null && this.#extraOf(addon) !== null;
    const isShared = this.#isOnFirst(addon) && this.#tenants().length > 1;
    return {
      state: isChanging ? 'changing' : isShared ? 'shared' : 'separate',
      server: app.name,
      maxmemory_mib: dataMiB(sizeIn(app)),
      maxmemory_policy: this.#policyOf(app),
    };
  }

  async setPolicy(addon: Addon, policy: string, user: UserEmail, signal: AbortSignal): Promise<void> {
    const app = this.#mustBeAlone(addon, 'eviction policy');
    await this.#writePolicy(app, mustBePolicy(policy), user);
    await this.#parts.servers.untilUp(app.name, signal);
  }

  async separate(addon: Addon, user: UserEmail): Promise<void> {
    if (this.describe(addon).state !== 'shared') return;
    if (addon.rotation !== null)
      throw new PlatformError('conflict', `Cannot move "${addon.name}" while its credentials are rotated`, {
        hint: 'That ends when all dynos have the new credentials, or after 30 minutes',
      });
    await this.#hostFor(addon, this.#sizeFor(addon));
    await this.#createApp(addon);
    await this.#command({ type: 'addon.rotate', app: addon.app, addon: addon.id }, user);
  }

  async prepare(
    addon: Addon,
    options: Readonly<Record<string, string>>,
    signal: AbortSignal,
  ): Promise<string | null> {
    const [first, policy] = [this.#first(), policyIn(options)];
    // A stored add-on may have any value here, and must not fail for it.
    if (!POLICIES.includes(policy))
      return (
        (await this.prepare(addon, {}, signal)) ??
        `Ignored the unknown eviction policy. Choose one of ${POLICIES.join(', ')}`
      );
    const isPlain = addon.plan === DEFAULT_PLAN && policy === DEFAULT_POLICY;
    if (this.#extraOf(addon) === null) {
      if (first === null)
        return isPlain
          ? null
          : 'The plan and the eviction policy have no effect, because Kith does not run the server';
      if (await this.#takeFirst(first, addon, policy, signal)) return null;
      await this.#mustHaveHost(addon);
    }
    await this.#claim(await this.#setUp(addon, policy, signal), addon, signal);
    return null;
  }

  /** On a shared server, apps would get each other's pub/sub messages. */
  async #mustHaveHost(addon: Addon): Promise<void> {
    await this.#hostFor(addon, this.#sizeFor(addon)).catch((cause: unknown) => {
      if (!(cause instanceof PlatformError) || cause.code !== 'setup_failed') throw cause;
      throw new PlatformError(cause.code, `Each Redis add-on needs its own server. ${cause.message}`, {
        hint: 'Fix that, for example by stopping an app or adding a host with `kith invite`, and try again. Apps that may share data can use one add-on with `kith addons:attach ADDON -a APP`',
        cause,
      });
    });
  }

  /** A numbered add-on from the trash gets a number again, because its app may have that in its settings. */
  #claim(server: App, { id, from }: Addon, signal: AbortSignal): Promise<boolean> {
    const { localPeer } = this.#parts;
    const former = from === null ? null : findAddonById(localPeer.view(), from);
    const getsZero = former === null || beganInDatabaseZero(former);
    return this.#server(server).whileAnswering(signal, (admin) =>
      claimAlone(admin, id, getsZero ? 0 : FIRST_DATABASE),
    );
  }

  /** Gives the add-on the provider's server, if that is free. */
  async #takeFirst(first: App, addon: Addon, policy: string, signal: AbortSignal): Promise<boolean> {
    const [{ id }, size] = [addon, this.#sizeFor(addon)];
    if (policy !== DEFAULT_POLICY && bundledScripts(first) === null) return false;
    if (this.#tenants().some((other) => other.id !== id) || this.#smallHost(first, size) !== null)
      return false;
    if (!(await this.#claim(first, addon, signal))) return false;
    await this.#writePolicy(first, policy);
    await this.#writeSize(first, size);
    await this.#parts.servers.untilUp(first.name, signal);
    return true;
  }

  async resize(addon: Addon, plan: string, signal: AbortSignal): Promise<void> {
    const [app, size] = [this.#mustBeAlone(addon, 'plan'), sizeOfPlan(plan)];
    const refusal = (found: string, hint: string): PlatformError =>
      new PlatformError('invalid_params', `Cannot change "${addon.name}" to the plan ${plan}: ${found}`, {
        hint,
      });
    if (size.memoryMiB < sizeIn(app).memoryMiB) {
      const info = String(
        await this.#server(app).whileAnswering(signal, (admin) => admin.send('INFO', 'memory')),
      );
      const usedMiB = Math.ceil(Number(/^used_memory:(\d+)/m.exec(info)?.[1]) / 1024 ** 2);
      if (usedMiB > dataMiB(size))
        throw refusal(`it uses ${usedMiB} MiB, and that plan has ${dataMiB(size)}`, 'Delete keys first');
    }
    const small = this.#smallHost(app, size);
    if (small !== null)
      throw refusal(`"${small}" lacks the memory for a dyno of ${size.memoryMiB} MiB`, 'See `kith peers`');
    await this.#writeSize(app, size);
    // The size is stored, so a slow start must not count as a refusal.
    await this.#parts.servers.untilUp(app.name, signal).catch(() => signal.throwIfAborted());
  }

  async move(addon: Addon, { id }: Rotation, signal: AbortSignal): Promise<AddonConfig | null> {
    if (this.#extraOf(addon) === null || !this.#isOnFirst(addon)) return null;
    const old = this.#serverOf(addon);
    const app = await this.#setUp(addon, DEFAULT_POLICY, signal);
    await this.#untilFollowed(app, signal);
    const request = { uuid: addon.id, config: this.#parts.addons.configOf(addon), generation: id };
    await this.#provider(old).copyTo(this.#server(app), request, signal);
    const moves = await this.#server(old).whileAnswering(signal, (admin) => decideMove(admin, id, 'moves'));
    return moves ? this.#provider(app).rotate(request, soon(signal)) : null;
  }

  giveUpMove(addon: Addon, { id }: Rotation, signal: AbortSignal): Promise<boolean> {
    return this.#server(this.#serverOf(addon)).whileAnswering(signal, (admin) =>
      decideMove(admin, id, 'stays'),
    );
  }

  async endMove(addon: Addon, signal: AbortSignal): Promise<boolean> {
    const [first, extra] = [this.#first(), this.#extraOf(addon)];
    if (first === null || extra === null) return false;
    // This fails while the config is still the one that the move has disabled.
    await this.#provider(first).count(this.#parts.addons.configOf(addon), soon(signal));
    if (this.#isOnFirst(addon)) {
      await this.#command({ type: 'app.destroy', app: extra.id });
      return false;
    }
    if (!(await this.#server(extra).whileAnswering(signal, isCopied))) return false;
    await this.#untilFollowed(extra, signal);
    await this.#copySchedules(addon, extra, true);
    await this.#provider(first).deprovision({ uuid: addon.id }, soon(signal));
    await this.#server(extra).whileAnswering(signal, forgetCopy);
    return true;
  }

  async remove(addon: Addon, signal: AbortSignal): Promise<boolean> {
    const [first, extra] = [this.#first(), this.#extraOf(addon)];
    const hadExtra = extraServersOf(this.#parts.localPeer.view(), addon.id).length > 0;
    if (extra !== null) await this.#command({ type: 'app.destroy', app: extra.id });
    if (first === null || (hadExtra && !this.#isOnFirst(addon) && addon.rotation === null)) return hadExtra;
    await this.#provider(first).deprovision({ uuid: addon.id }, signal);
    // Later add-ons would take this size for an admin's choice.
    const isLast = this.#tenants().every(({ id }) => id === addon.id);
    if (isLast && addon.plan !== DEFAULT_PLAN && sizeIn(first).name === sizeOfPlan(addon.plan).name)
      await this.#writeSize(first, DEFAULT_SIZE);
    if (isLast && this.#isOnFirst(addon)) await this.#writePolicy(first, DEFAULT_POLICY);
    return true;
  }

  async #setUp(addon: Addon, policy: string, signal: AbortSignal): Promise<App> {
    const { localPeer, servers } = this.#parts;
    const [first, size] = [this.#first(), this.#sizeFor(addon)];
    const app = await this.#createApp(addon);
    const volume = serverVolume(app);
    // A server from before followers existed has had no choice.
    const isAlone =
      first !== null && takesOrders(currentSlug(first)) && serverVolume(first)?.replication?.isOn !== true;
    const wish = {
      app: app.name,
      size: size.name,
      stack: first === null ? undefined : runningStack(first),
      follower: !isAlone || volume?.replication?.isOn === true,
      config: { [ADDON_VAR]: addon.id, [POLICY_VAR]: policy },
    };
    await servers.advance(
      ENGINES.redis,
      wish,
      SETUP_STEPS,
      SERVER_OWNER,
      volume ? writerOf(volume) : await this.#hostFor(addon, size),
    );
    await servers.untilUp(app.name, signal);
    if (!addon.accepted) await this.#copySchedules(addon, app, false);
    return mustFindApp(localPeer.view(), app.id);
  }

  async #createApp(addon: Addon): Promise<App> {
    const { localPeer } = this.#parts;
    const found = this.#extraOf(addon);
    if (found !== null) return found;
    const app = nextServerId(localPeer.view(), addon);
    const wanted = addonNameOf(addon.service, addon.id);
    const name = localPeer.view().names.has(wanted) ? `${addon.service}-${app.slice(-12)}` : wanted;
    await this.#command({ type: 'app.create', app, name, fallbackName: name });
    return mustFindApp(localPeer.view(), app);
  }

  async #hostFor({ app }: Pick<Addon, 'app'>, size: DynoSize): Promise<PeerId> {
    const { localPeer, survey } = this.#parts;
    const first = this.#first();
    const [volume, scripts] = first === null ? [] : [serverVolume(first), bundledScripts(first)];
    const need = {
      ...ENGINES.redis,
      memory: { limitMiB: size.memoryMiB, reservedMiB: soleReservationMiB(size) },
    };
    const runsScripts: HostTest = ({ facts }) =>
      !scripts || scriptsObstacle(localPeer.view(), scripts, facts) === null;
    const hosts = await survey('redis');
    const near = nearApp(localPeer.peers(), localPeer.view().apps.get(app));
    const best = chooseHost(need, hosts, runsScripts, near);
    const beside = (volume && hostBeside(need, hosts, writerOf(volume))) ?? best;
    return areNear(near.places, beside, best) ? beside : best;
  }

  /** A target outside the cluster gets the new server only if it got this add-on's keys before. */
  async #copySchedules({ from }: Addon, { id: app }: App, hasMoved: boolean): Promise<void> {
    const view = this.#parts.localPeer.view();
    const first = this.#first()?.id;
    const former = from === null ? [] : extraServersOf(view, from).map(({ id }) => id);
    const wasOnFirst = hasMoved || (from !== null && former.length === 0);
    for (const model of view.backups.schedules.values()) {
      if (
        model.isEnded ||
        model.isInherited === true ||
        model.subject.type !== 'volume' ||
        !(model.subject.app === first
          ? wasOnFirst || model.target.type === 'peer'
          : former.includes(model.subject.app))
      )
        continue;
      const subject = { type: 'volume', app, name: model.subject.name } as const;
      const id = scheduleId(subject, model.target);
      if (view.backups.schedules.has(id)) continue;
      const engine =
        model.repository === undefined ? {} : { repository: repositoryName(view, subject, id.slice(0, 6)) };
      await this.#command({ type: 'backup.schedule', schedule: { ...model, id, subject, ...engine } });
    }
  }

  /** Does not wait for a follower that is unwanted, or that no host can take. */
  async #untilFollowed({ id, name }: App, signal: AbortSignal): Promise<void> {
    const { localPeer } = this.#parts;
    const isFollowed = (): boolean => {
      const app = localPeer.view().apps.get(id);
      const volume = app && serverVolume(app);
      if (!app || !volume) return false;
      const status = serverStatus(localPeer.view(), localPeer.peers(), { engine: 'redis', app, volume });
      return !status.follows || status.obstacle !== null || status.survives !== 'no';
    };
    if (await localPeer.when(isFollowed, { withinMs: UP_MS, signal })) return;
    throw new PlatformError('setup_failed', `The follower of "${name}" is not in sync`);
  }

  async #writePolicy(app: App, policy: string, user: UserEmail = SERVER_OWNER): Promise<void> {
    const { localPeer, servers } = this.#parts;
    if (this.#policyOf(app) === policy) return;
    const evicts = policy !== DEFAULT_POLICY;
    if (evicts && bundledScripts(app) === null)
      throw new PlatformError(
        'invalid_params',
        `Cannot set an eviction policy on "${app.name}": its scripts were changed`,
        {
          hint: `An admin can bring back Kith's with \`kith providers:run kith-redis --app ${app.name}\``,
        },
      );
    // Older scripts ignore the var.
    if (evicts) await servers.advance(ENGINES.redis, { app: app.name }, ['deploy'], SERVER_OWNER);
    const config = { [POLICY_VAR]: localPeer.seal(app.id, POLICY_VAR, policy) };
    await this.#command({ type: 'config.patch', app: app.id, config }, user);
  }

  async #writeSize(app: App, { name: size }: DynoSize): Promise<void> {
    if (sizeIn(app).name === size) return;
    await this.#command({ type: 'formation.scale', app: app.id, updates: [{ type: SERVER_TYPE, size }] });
  }

  /** The keys of an add-on from the trash may need all the room that its former server had. */
  #sizeFor({ plan, from }: Addon): DynoSize {
    const former = from === null ? [] : extraServersOf(this.#parts.localPeer.view(), from).map(sizeIn);
    return former.reduce(
      (most, each) => (each.memoryMiB > most.memoryMiB ? each : most),
      this.#usualSize(plan),
    );
  }

  /** An admin who has enlarged the provider's server expects add-ons to have that much room. */
  #usualSize(plan: string): DynoSize {
    const [first, size] = [this.#first(), sizeOfPlan(plan)];
    if (first === null || sizeIn(first).memoryMiB < size.memoryMiB) return size;
    const isByPlan = liveAddons(this.#parts.localPeer.view()).some(
      (addon) =>
        addon.service === ENGINES.redis.provider &&
        this.#extraOf(addon) === null &&
        sizeOfPlan(addon.change?.plan ?? addon.plan).name === sizeIn(first).name,
    );
    return isByPlan ? size : sizeIn(first);
  }

  /** The name of a host of the server that could not run it with a larger size. */
  #smallHost(app: App, size: DynoSize): string | null {
    const volume = serverVolume(app);
    if (volume === null || size.memoryMiB <= sizeIn(app).memoryMiB) return null;
    const holders = [writerOf(volume), volume.roles?.follower?.peer];
    const hosts = this.#parts.localPeer
      .peers()
      .flatMap(({ peer, facts }) => (holders.includes(peer) ? (facts ?? []) : []));
    return hosts.find((facts) => memoryObstacle(facts, app, size) !== null)?.name ?? null;
  }

  #mustBeAlone(addon: Addon, what: string): App {
    const { state } = this.describe(addon);
    const refusal = (found: string, hint: string): PlatformError =>
      new PlatformError('invalid_params', `Cannot change the ${what} of "${addon.name}": ${found}`, { hint });
    const app = this.#parts.localPeer.view().apps.get(addon.app)?.name;
    if (state === 'shared')
      throw refusal('it shares its server', `First run \`kith redis:separate ${addon.name} -a ${app}\``);
    if (state === 'changing')
      throw refusal('it is moving or getting new credentials', 'Try again afterwards');
    return this.#serverOf(addon);
  }

  #serverOf(addon: Addon): App {
    const app = this.#isOnFirst(addon) ? this.#first() : this.#extraOf(addon);
    if (app !== null) return app;
    throw new PlatformError('invalid_params', `"${addon.name}" is not on a Redis server that Kith runs`, {
      hint: 'See `kith providers`',
    });
  }

  /** The provider's server. */
  #first(): App | null {
    const id = this.#parts.addons.serverApp(ENGINES.redis.provider);
    const app = id && this.#parts.localPeer.view().apps.get(id);
    return app && isKithServer(app) ? app : null;
  }

  #extraOf({ id }: Addon): App | null {
    return extraServerOf(this.#parts.localPeer.view(), id);
  }

  #isOnFirst(addon: Addon): boolean {
    const [{ localPeer }, first] = [this.#parts, this.#first()];
    return (
      first !== null &&
      addon.service === ENGINES.redis.provider &&
      pointsAt(localPeer, addon, adminUrl(localPeer, first))
    );
  }

  #tenants(): readonly Addon[] {
    return liveAddons(this.#parts.localPeer.view()).filter((addon) => this.#isOnFirst(addon));
  }

  #policyOf(app: App): string {
    return configVar(this.#parts.localPeer, app, POLICY_VAR) ?? DEFAULT_POLICY;
  }

  #server(app: App): RedisServer {
    return new RedisServer(adminUrl(this.#parts.localPeer, app), this.#parts.here);
  }

  #provider(app: App): Redis {
    const { localPeer, here } = this.#parts;
    return new Redis(() => ({ server: adminUrl(localPeer, app) }), secretMaker(localPeer), here);
  }

  #command(command: Command, user: UserEmail = SERVER_OWNER): Promise<unknown> {
    return this.#parts.localPeer.command(command, { user, request: null });
  }
}

function sizeIn({ formation }: App): DynoSize {
  return sizeOf(formation.get(SERVER_TYPE)?.size ?? DEFAULT_SIZE.name);
}

function soon(signal: AbortSignal): AbortSignal {
  return AbortSignal.any([signal, AbortSignal.timeout(CALL_MS)]);
}
