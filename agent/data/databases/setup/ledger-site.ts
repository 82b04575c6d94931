import type { ServerKind } from '../../../../src/lib/databases/engines.ts';
import { randomBytes, randomUUID } from 'node:crypto';
import { SERVER_BUILDPACK } from '../../../../outside/server-scripts.ts';
import { findApp } from '../../../../src/api/app.ts';
import { peerRef } from '../../../../src/api/peer-names.ts';
import { mustFindPeer, peerResources, type PeerResource } from '../../../../src/api/hosts/peer.ts';
import {
  PASSWORD_BYTES,
  PASSWORD_VAR,
  PROVIDER_VAR,
  SERVER_TYPE,
  SERVER_VOLUME,
  serverVolume,
} from '../../../../src/lib/databases/servers.ts';
import { serverAppState } from '../../../../src/data/databases/setup/app-state.ts';
import { nextSetupStep } from '../../../../src/data/databases/setup/plan-setup.ts';
import type { ServerState, ServerWish } from '../../../../src/data/databases/setup/setup-types.ts';
import {
  unfinished,
  type SetupActions,
  type SetupSite,
} from '../../../../src/data/databases/setup/take-steps.ts';
import { PlatformError } from '../../../../src/errors.ts';
import type { AppId, BlobId, PeerId, VolumeId } from '../../../../src/ids.ts';
import type { Addons } from '../../../../src/interfaces/addons.ts';
import type { Builds } from '../../../../src/interfaces/builds.ts';
import type { LocalPeer } from '../../../../src/interfaces/local-peer.ts';
import type { Replicas } from '../../../../src/interfaces/replicas.ts';
import type { VolumeRef } from '../../../../src/interfaces/volumes.ts';
import type { App } from '../../../../src/ledger/apps/app-types.ts';
import type { Command } from '../../../../src/ledger/command.ts';
import { isSameSealed } from '../../../../src/ledger/same-sealed.ts';
import type { UserEmail } from '../../../../src/ledger/values.ts';
import { DOUBT_MS, hasMissedProbe } from '../../../../src/hosts/membership/missed-probe.ts';
import { packScripts } from './pack-scripts.ts';
import { DEFAULT_HISTORY } from '../../../../src/ledger/wal-history/history-types.ts';
import { writerOf } from '../../../../src/ledger/volumes/holders.ts';
import { isExtraServer } from '../../../../src/data/databases/redis/extra-servers.ts';
import { APT_BUILDPACK } from '../../../../src/deploys/builds/buildpack-choice.ts';
import { carriesPrograms } from '../../../../src/data/databases/setup/fetched-programs.ts';
import { isOwnStack } from '../../../../src/stacks.ts';
import type { HostSurvey } from './survey-hosts.ts';

export type SiteParts = {
  readonly localPeer: LocalPeer;
  readonly addons: Pick<Addons, 'serverApp' | 'sealSetting'>;
  readonly builds: Pick<Builds, 'run'>;
  readonly replicas: Pick<Replicas, 'replicate'>;
  readonly survey: HostSurvey;
};

export type SetupJob = {
  readonly kind: ServerKind;
  readonly wish: ServerWish;
  readonly user: UserEmail;
  /** The version of this agent's scripts. */
  readonly version: string;
  /** Gets a new volume if the wish names no peer. */
  readonly host: PeerId;
  /** The slug to replace. If other code is deployed meanwhile, this deploy is cancelled. */
  readonly replaces?: BlobId | undefined;
};

/** How long a new volume's peer may take to confirm it. */
const READY_MS = 30_000;

/**
 * Takes the steps of a setup as ledger commands. If two runs take the same step, the ledger rejects the second app or
 * volume by its name, and drops the second release by its request id.
 */
export class LedgerSite implements SetupSite {
  readonly #parts: SiteParts;
  readonly #job: SetupJob;
  /** The app on which the current step was planned. */
  #seen: App | null = null;

  readonly #actions: SetupActions = {
    create: () => {
      const name = this.#job.wish.app;
      return this.#command({ type: 'app.create', app: randomUUID() as AppId, name, fallbackName: name });
    },
    claim: () => this.#claim(),
    volume: async () => {
      const { localPeer } = this.#parts;
      const host = this.#wishedHost().id as PeerId;
      await localPeer.when(() => !hasMissedProbe(localPeer.peers(), host), { withinMs: DOUBT_MS });
      const place = { peer: this.#host(), copy: randomBytes(8).toString('hex') };
      const ref = { app: this.#app.id, volume: randomUUID() as VolumeId };
      return this.#command({ type: 'volume.create', ...ref, name: SERVER_VOLUME.name, place });
    },
    mount: () => this.#mount(),
    stack: () => {
      const { stack } = this.#job.wish;
      return this.#command({ type: 'app.update', app: this.#app.id, ...(stack !== undefined && { stack }) });
    },
    deploy: () => this.#deploy(),
    port: () => this.#command({ type: 'port.open', app: this.#app.id, process: SERVER_TYPE, number: null }),
    follower: async () => {
      const { kind, user } = this.#job;
      if (!kind.replicates) return;
      const wish = { engine: kind.engine, isOn: true, peer: null };
      await this.#parts.replicas.replicate(this.#volume, wish, { user, request: null });
    },
    scale: async () => {
      const { id: app, formation } = this.#app;
      // Only a server that has never started gets a history unasked.
      if (this.#job.kind.engine === 'postgresql' && !formation.has(SERVER_TYPE))
        await this.#command({ type: 'history.set', app, wish: DEFAULT_HISTORY });
      const { size } = this.#job.wish;
      const updates = [{ type: SERVER_TYPE, quantity: 1, ...(size !== undefined && { size }) }];
      return this.#command({ type: 'formation.scale', app: this.#app.id, updates });
    },
  };

  constructor(parts: SiteParts, job: SetupJob) {
    this.#parts = parts;
    this.#job = job;
  }

  async look(): Promise<ServerState> {
    const { localPeer, addons } = this.#parts;
    const { kind, wish, user, version } = this.#job;
    const view = localPeer.view();
    const app = findApp(view, wish.app);
    this.#seen = app;
    const used = this.#isExtra ? this.#app.id : addons.serverApp(kind.provider);
    const isSet = this.#isExtra || view.providers.get(kind.provider)?.settings['server'] !== undefined;
    const nameOf = (peer: PeerId): string => peerRef(view, peer).name;
    const outlook = { view, nameOf, peers: localPeer.peers(), user, version };
    return {
      inUse: isSet ? { app: used === null ? null : (view.apps.get(used)?.name ?? null) } : null,
      app:
        app && serverAppState(app, { ...outlook, open: (key, value) => localPeer.open(app.id, key, value) }),
    };
  }

  async take(step: keyof SetupActions): Promise<void> {
    try {
      await this.#actions[step]();
    } catch (error) {
      // Another run may have been first.
      if (nextSetupStep(await this.look(), this.#job.wish, [step]) !== null) throw error;
    }
  }

  async setServer(url: string): Promise<void> {
    if (this.#isExtra) return;
    const { localPeer, addons } = this.#parts;
    const { provider } = this.#job.kind;
    const before = localPeer.view().providers.get(provider)?.settings ?? {};
    const server = addons.sealSetting(provider, 'server', url);
    if (isSameSealed(before['server'] ?? null, server)) return;
    await this.#command({ type: 'provider.set', provider, manifest: null, settings: { ...before, server } });
  }

  #claim(): Promise<unknown> {
    const { localPeer } = this.#parts;
    const { id: app } = this.#app;
    const { kind, wish } = this.#job;
    const wished = Object.entries({ ...wish.config, ...(!kind.replicates && { [kind.markVar]: 'yes' }) });
    const config = {
      ...Object.fromEntries(wished.map(([key, value]) => [key, localPeer.seal(app, key, value)])),
      [PROVIDER_VAR]: localPeer.seal(app, PROVIDER_VAR, kind.provider),
      [PASSWORD_VAR]: localPeer.seal(app, PASSWORD_VAR, randomBytes(PASSWORD_BYTES).toString('base64url')),
    };
    return this.#command({ type: 'config.patch', app, config }, this.#releaseRequest);
  }

  async #mount(): Promise<void> {
    const { localPeer } = this.#parts;
    const { app, volume } = this.#volume;
    const isReady = (): boolean => localPeer.view().apps.get(app)?.volumes.get(volume)?.ready !== false;
    if (!(await localPeer.when(isReady, { withinMs: READY_MS })))
      throw new PlatformError('conflict', `The host of "${this.#app.name}" has not created its volume yet`, {
        hint: 'See `kith peers`, then try again',
      });
    const mount = { process: SERVER_TYPE, path: SERVER_VOLUME.path };
    await this.#command({ type: 'volume.mount', app, volume, mount });
  }

  async #deploy(): Promise<void> {
    const { localPeer, builds } = this.#parts;
    const { kind, wish, user, version, replaces } = this.#job;
    const { id: app, name } = this.#app;
    const fetches = await this.#mustFetch();
    const buildpacks = [...(fetches ? [APT_BUILDPACK] : []), SERVER_BUILDPACK];
    // The same packages need no restart.
    const onlyIfChanged = fetches && wish.rebuild === true;
    await this.#command({ type: 'buildpacks.set', app, buildpacks });
    const refuse = (): string | null => {
      const now = localPeer.view().apps.get(app) ?? this.#app;
      if (replaces !== undefined && now.recent.slugs[0]?.id !== replaces)
        return 'other code was deployed meanwhile';
      // `pg:upgrade` has prepared only the copy on the wished peer.
      const volume = serverVolume(now);
      const holder = volume ? writerOf(volume) : undefined;
      const isPrepared = wish.rebuild === true && wish.peer !== undefined;
      return isPrepared && holder !== this.#host() ? 'the primary has moved to another host' : null;
    };
    const source = await packScripts(kind.engine, fetches);
    const build = {
      app,
      build: randomUUID(),
      user,
      source,
      version,
      bundle: null,
      isFolder: true,
      refuse,
      onlyIfChanged,
    };
    // A server's build is short, so it goes ahead of the builds that are waiting.
    const outcome = await builds.run({ ...build, request: this.#releaseRequest, isUrgent: true }, () => {});
    if (outcome.status === 'succeeded') return;
    throw new PlatformError('setup_failed', `The build of "${name}" failed: ${outcome.reason}`, {
      hint: `${fetches ? `It downloads the package ${kind.package} from Debian's mirror. ` : ''}For details, run: kith builds:output -a ${name}`,
    });
  }

  /** The server may move to any host, so their own programs are enough only if all have them. */
  async #mustFetch(): Promise<boolean> {
    const { engine, isFetched } = this.#job.kind;
    if (!isFetched) return false;
    if (carriesPrograms(this.#app) || isOwnStack(this.#app.stack ?? '')) return true;
    return (await this.#parts.survey(engine)).some(({ hasPrograms }) => hasPrograms === false);
  }

  #wishedHost(): PeerResource {
    const { localPeer } = this.#parts;
    const peers = peerResources(localPeer.view(), localPeer.peers(), localPeer.self);
    return mustFindPeer(peers, this.#job.wish.peer ?? this.#job.host);
  }

  #host(): PeerId {
    const { id, name, state } = this.#wishedHost();
    if (state === 'alive') return id as PeerId;
    throw new PlatformError('conflict', `Cannot store a volume on "${name}": that host is ${state}`, {
      hint: 'See `kith peers`',
    });
  }

  #command(command: Command, request: string | null = null): Promise<unknown> {
    return this.#parts.localPeer.command(command, { user: this.#job.user, request });
  }

  /** Such a server never becomes the provider's. */
  get #isExtra(): boolean {
    return (
      this.#job.kind.engine === 'redis' &&
      this.#seen !== null &&
      isExtraServer(this.#parts.localPeer.view(), this.#seen.id)
    );
  }

  get #releaseRequest(): string {
    return `server setup after ${this.#app.heads.join(' ')}`;
  }

  get #app(): App {
    if (this.#seen === null) throw unfinished(this.#job.kind, this.#job.wish);
    return this.#seen;
  }

  get #volume(): VolumeRef {
    const volume = serverVolume(this.#app);
    if (volume === null) throw unfinished(this.#job.kind, this.#job.wish);
    return { app: this.#app.id, volume: volume.id };
  }
}
