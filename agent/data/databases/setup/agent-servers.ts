import {
  ALL_ENGINES,
  ENGINES,
  serverKind,
  type DatabaseEngine,
  type ServerKind,
} from '../../../../src/lib/databases/engines.ts';
import type { Readable } from 'node:stream';
import { scriptsVersion } from '../../../../outside/server-scripts.ts';
import { findApp, mustFindApp } from '../../../../src/api/app.ts';
import {
  primaryDyno,
  PROVIDER_VAR,
  serverVolume,
  POLICY_VAR,
} from '../../../../src/lib/databases/servers.ts';
import { primaryState } from '../../../../src/data/databases/setup/app-state.ts';
import {
  chooseHost,
  hostNear,
  type HostTest,
  type ServerHost,
} from '../../../../src/data/databases/setup/choose-host.ts';
import {
  SETUP_STEPS,
  type ServerWish,
  type SetupProgress,
  type SetupStep,
} from '../../../../src/data/databases/setup/setup-types.ts';
import { startHint, takeSteps, UP_MS } from '../../../../src/data/databases/setup/take-steps.ts';
import { PlatformError } from '../../../../src/errors.ts';
import type { AppId, PeerId } from '../../../../src/ids.ts';
import type { Servers } from '../../../../src/interfaces/servers.ts';
import { actorOf } from '../../../../src/ledger/access/permissions.ts';
import type { Addon } from '../../../../src/ledger/addons/addon-types.ts';
import type { App } from '../../../../src/ledger/apps/app-types.ts';
import type { UserEmail } from '../../../../src/ledger/values.ts';
import { LedgerSite, type SiteParts } from './ledger-site.ts';
import { packScripts } from './pack-scripts.ts';
import { ScriptReader, type ReaderParts } from './script-reader.ts';
import type { Server } from '../../../../src/api/servers/server-status.ts';
import { writerOf } from '../../../../src/ledger/volumes/holders.ts';
import { awaitedStack } from '../../../../src/deploys/stack/host-runtimes.ts';
import { firstBuild, scriptsObstacle } from '../../../../src/data/databases/setup/scripts-build.ts';
import { bundledScripts } from '../../../../src/lib/databases/bundled-scripts.ts';
import type { OwnedVolume } from '../../../../src/ledger/volumes/tied-volumes.ts';
import { versionObstacle, versionsOfStack } from '../../../../src/data/databases/data-versions.ts';
import type { VersionSurvey } from './survey-versions.ts';
import { arrivalWarnings, planArrival, type Arrival } from '../../../../src/data/volumes/plan-arrival.ts';
import { addonsOn } from '../../../../src/data/databases/redis/extra-servers.ts';
import { DEFAULT_POLICY } from '../../../../src/data/databases/redis/plans.ts';
import { nearApp } from '../../../../src/hosts/nearness/near-app.ts';
import { areNear, placesOf } from '../../../../src/hosts/nearness/places.ts';
import { carriesPrograms } from '../../../../src/data/databases/setup/fetched-programs.ts';
import { mustHaveFormat } from '../../../../src/upgraded.ts';
import type { MendParts } from '../passwords/mend-server.ts';

/** After this wait, the add-on's worker reports a setback. It tries again until the add-on is overdue. */
const STACK_MS = 30 * 60_000;

export type ServersParts = SiteParts & ReaderParts & MendParts & { readonly versions: VersionSurvey };

/** Keeps no state: the ledger shows how far a setup has come (`src/data/databases/setup/plan-setup.ts`). */
export class AgentServers implements Servers {
  readonly scripts: ScriptReader;
  readonly #parts: ServersParts;

  constructor(parts: ServersParts) {
    this.#parts = parts;
    this.scripts = new ScriptReader(parts);
  }

  async advance(
    kind: ServerKind,
    wish: ServerWish,
    steps: readonly SetupStep[],
    user: UserEmail,
    chosen?: PeerId,
  ): Promise<SetupProgress> {
    mustHaveFormat(this.#parts.localPeer.view(), kind.format, `run a ${kind.title} server`);
    const host = chosen ?? (await this.#defaultHost(kind, wish, steps));
    const version = await scriptsVersion(kind.engine);
    return takeSteps(new LedgerSite(this.#parts, { kind, wish, user, version, host }), kind, wish, steps);
  }

  async update(app: AppId, user: UserEmail, signal: AbortSignal): Promise<void> {
    const { localPeer, addons } = this.#parts;
    const { name } = mustFindApp(localPeer.view(), app);
    const kind = ALL_ENGINES.find(({ provider }) => addons.serverApp(provider) === app);
    if (kind === undefined) {
      throw new PlatformError('setup_failed', `"${name}" is not the server of a provider`, {
        hint: 'See `kith providers`',
      });
    }
    // `claim` rejects an admin's own server, whose code must stay.
    await this.advance(kind, { app: name }, ['claim', 'deploy'], user);
    await this.untilUp(name, signal);
  }

  async replaceScripts(server: Server): Promise<void> {
    const { app, engine, volume } = server;
    // A running server outlives the removal of its package.
    const host = (await this.#parts.survey(engine)).find(({ facts }) => facts.peer === writerOf(volume));
    const obstacle = host === undefined ? null : await this.#versionObstacle(server, engine, host);
    if (obstacle !== null)
      throw new PlatformError(
        'setup_failed',
        `"${app.name}" could not start again, because "${host?.facts.name}" ${obstacle}`,
      );
    await this.redeploy(app);
  }

  async checkArrival(owned: OwnedVolume, to: PeerId): Promise<Arrival> {
    const { localPeer, survey } = this.#parts;
    const arrival = planArrival(localPeer.view(), localPeer.peers(), owned, to);
    const kind = arrival.isServer ? this.#kindOf(owned.app) : null;
    if (kind === null) return arrival;
    const host = (await survey(kind.engine)).find(({ facts }) => facts.peer === to);
    if (host === undefined) return arrival;
    const found = await this.#versionObstacle(owned, kind.engine, host);
    const obstacle = found === null ? arrival.obstacle : `"${host.facts.name}" ${found}`;
    return { ...arrival, obstacle };
  }

  async finishRestore(owned: OwnedVolume, signal: AbortSignal): Promise<readonly string[]> {
    // Only the unpacked files tell their version.
    const arrival = await this.checkArrival(owned, writerOf(owned.volume));
    if (!arrival.isServer) return [];
    if (arrival.obstacle !== null) return arrivalWarnings(arrival);
    const { mendAfterRestore } = await import('../passwords/mend-after-restore.ts');
    return mendAfterRestore({ ...this.#parts, untilUp: this.untilUp.bind(this) }, owned.app.id, signal);
  }

  async #versionObstacle(
    { app, volume }: OwnedVolume,
    engine: DatabaseEngine,
    { facts, hasPrograms }: ServerHost,
  ): Promise<string | null> {
    const kind = ENGINES[engine];
    if (carriesPrograms(app)) return null;
    if (hasPrograms === false) return kind.isFetched ? null : `lacks the package ${kind.package}`;
    const { localPeer, versions } = this.#parts;
    const from = localPeer.peers().find(({ peer }) => peer === writerOf(volume));
    if (from?.verdict !== 'alive') return null;
    const usesStack = facts.runtime === 'docker';
    // The programs then come along, also those of a custom stack.
    if (usesStack && from.peer !== facts.peer && from.facts?.runtime === 'docker') return null;
    const question = { engine, volume: volume.id, copy: volume.place.copy };
    const installed = usesStack
      ? versionsOfStack(engine, bundledScripts(app)?.stack ?? '')
      : (await versions(facts.peer, question)).installed;
    return versionObstacle(engine, (await versions(from.peer, question)).data, installed);
  }

  /** Builds this agent's scripts for a server, even if it has this version. */
  async redeploy(app: App): Promise<void> {
    const kind = this.#kindOf(app);
    if (kind === null) return;
    const version = await scriptsVersion(kind.engine);
    const job = {
      kind,
      wish: { app: app.name, rebuild: true },
      user: 'kith',
      replaces: app.recent.slugs[0]?.id,
      version,
      host: this.#parts.localPeer.self,
    };
    const site = new LedgerSite(this.#parts, job);
    await site.look();
    await site.take('deploy');
  }

  startsFor({ service, user, state }: Addon): boolean {
    const view = this.#parts.localPeer.view();
    return (
      state === 'provisioning' &&
      serverKind(service) !== null &&
      view.providers.get(service)?.settings['server'] === undefined &&
      actorOf(view, user).role === 'admin' &&
      !addonsOn(view, service, null).some(({ accepted }) => accepted)
    );
  }

  async startFor({ service, user, app: owner }: Addon, signal: AbortSignal): Promise<void> {
    const { localPeer, survey } = this.#parts;
    const kind = serverKind(service);
    if (kind === null) return;
    const isSole = kind.engine === 'redis';
    const wish = { app: kind.provider, ...(isSole && { config: { [POLICY_VAR]: DEFAULT_POLICY } }) };
    // The add-on stays in `provisioning`, and gets the stack's version of the server.
    const obstacle = (): PlatformError | null => awaitedStack(localPeer.view(), localPeer.peers());
    await localPeer.when(() => obstacle() === null, { withinMs: STACK_MS, signal });
    const late = obstacle();
    if (late !== null) throw late;
    const hosts = await survey(kind.engine);
    const app = findApp(localPeer.view(), wish.app);
    const volume = app && serverVolume(app);
    const near = nearApp(localPeer.peers(), localPeer.view().apps.get(owner));
    const host = volume ? writerOf(volume) : chooseHost(kind, hosts, this.#runsScripts(), near);
    await this.advance(kind, wish, SETUP_STEPS, user, host);
    await this.untilUp(wish.app, signal);
    await this.advance(kind, wish, ['setting'], user);
  }

  source(engine: DatabaseEngine): Promise<Readable> {
    return packScripts(engine);
  }

  #kindOf({ id, config }: App): ServerKind | null {
    const sealed = config.get(PROVIDER_VAR)?.value ?? null;
    return sealed && serverKind(this.#parts.localPeer.open(id, PROVIDER_VAR, sealed));
  }

  /** A user who names a size or a stack has this host in mind. */
  async #defaultHost(kind: ServerKind, wish: ServerWish, steps: readonly SetupStep[]): Promise<PeerId> {
    const { localPeer, survey } = this.#parts;
    const isOpen = (wish.peer ?? wish.size ?? wish.stack) === undefined && wish.follower !== false;
    const isMixed = new Set(localPeer.peers().flatMap(({ facts }) => facts?.arch ?? [])).size > 1;
    if (!isOpen || !isMixed || !steps.includes('volume')) return localPeer.self;
    const places = placesOf(localPeer.peers());
    const hosts = (await survey(kind.engine)).filter(({ facts }) =>
      areNear(places, localPeer.self, facts.peer),
    );
    return hostNear(kind, hosts.filter(this.#runsScripts()), localPeer.self);
  }

  #runsScripts(): HostTest {
    const { localPeer } = this.#parts;
    const [view, peers] = [localPeer.view(), localPeer.peers()];
    const own = peers.find(({ peer }) => peer === localPeer.self)?.facts ?? null;
    const build = own && firstBuild(view, peers, own);
    return ({ facts }) => build === null || scriptsObstacle(view, build, facts) === null;
  }

  async untilUp(name: string, signal: AbortSignal): Promise<void> {
    const { localPeer } = this.#parts;
    const app = (): App => {
      const found = findApp(localPeer.view(), name);
      if (found !== null) return found;
      throw new PlatformError(
        'setup_failed',
        `The server "${name}" was destroyed or renamed while it started`,
      );
    };
    const state = (): string => primaryState(app(), localPeer.peers());
    const crashes = (): number => primaryDyno(app(), localPeer.peers())?.crashes ?? 0;
    // One crash may be chance, and the cause of earlier ones may be fixed.
    const crashesMax = Math.max(1, crashes());
    await localPeer.when(() => state() === 'up' || crashes() > crashesMax, { withinMs: UP_MS, signal });
    if (state() === 'up') return;
    throw new PlatformError('setup_failed', `The server "${name}" did not start. Its state: ${state()}`, {
      hint: startHint(name),
    });
  }
}
