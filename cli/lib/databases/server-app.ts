import { randomBytes } from 'node:crypto';
import type { AppResource } from '../../../src/api/app.ts';
import type { DynoResource } from '../../../src/api/dyno.ts';
import type { FormationResource } from '../../../src/api/formation.ts';
import type { InternalPortResource } from '../../../src/api/internal-port.ts';
import type { MemberResource } from '../../../src/api/team.ts';
import { lostVolumeText } from '../../../src/ledger/volumes/lost-volume.ts';
import type { VolumeResource } from '../../../src/api/volume.ts';
import { teamPath } from '../access.ts';
import { foreignApps } from '../foreign-apps.ts';
import { ApiError, CliError } from '../line/cli-error.ts';
import type { Context } from '../line/context.ts';
import { SERVER_TYPE, SERVER_VOLUME } from './managed-servers.ts';
import type { ManagedServer } from './managed-servers.ts';
import { poll } from '../api/poll.ts';
import { newestReleases } from '../releases.ts';
import { ServerBuild } from './server-build.ts';
import { uploadSource } from '../deploy/upload-source.ts';
import { volumesPath } from '../volumes.ts';

/** Config vars that hold the server's provider id and admin password. */
const PROVIDER_VAR = 'KITH_PROVIDER';
const PASSWORD_VAR = 'ADMIN_PASSWORD';
const PASSWORD_BYTES = 32;
const UP_MS = 5 * 60_000;
const RELEASES = 10;

type ConfigVars = Readonly<Record<string, string>>;

/**
 * Sets up a database server as an app, using the ordinary API. Each step first checks whether it is already done, so an
 * interrupted setup can be resumed.
 */
export class ServerApp {
  readonly name: string;
  readonly #context: Context;
  readonly #server: ManagedServer;
  readonly #path: string;

  constructor(context: Context, server: ManagedServer, name: string) {
    this.name = name;
    this.#context = context;
    this.#server = server;
    this.#path = `/apps/${encodeURIComponent(name)}`;
  }

  /**
   * @param isInUse the provider already uses this app as its server
   * @throws CliError if an unrelated app already has this name
   */
  async create(isInUse: boolean): Promise<void> {
    await this.#step(
      'Creating',
      async () => {
        const app = await this.#find();
        if (app !== null) await this.#mustBeOurs(app, isInUse);
        return app;
      },
      async () => {
        await this.#api.post<AppResource>('/apps', { name: this.name });
        await this.#claim();
      },
    );
  }

  async volume(peer: string | undefined): Promise<void> {
    const { name, path } = SERVER_VOLUME;
    const mount = { type: SERVER_TYPE, path };
    const before = await this.#volume();
    if (before?.state === 'lost') {
      const { found, hint } = lostVolumeText(this.name, name, before.peer.name);
      throw new CliError(`The volume "${name}" of "${this.name}" ${found}`, { hint });
    }
    const where = (volume: VolumeResource): string => `on ${volume.peer.name}`;
    const volume = await this.#step(
      `Creating the volume ${name} on`,
      () => this.#volume(),
      () =>
        this.#api.post<VolumeResource>(volumesPath(this.name), {
          name,
          ...(peer === undefined ? {} : { peer }),
        }),
      where,
    );
    if (peer !== undefined && peer !== volume.peer.name && peer !== volume.peer.id) {
      throw new CliError(`The volume of "${this.name}" is already on ${volume.peer.name}, not on ${peer}`, {
        hint: `kith volumes:move ${name} ${peer} -a ${this.name}`,
      });
    }
    await this.#step(
      `Mounting it at ${SERVER_TYPE}:${path} on`,
      async () => {
        const found = (await this.#volume())?.mount;
        return found?.type === mount.type && found.path === mount.path ? found : null;
      },
      () => this.#api.patch<VolumeResource>(volumesPath(this.name, name), { mount }),
    );
  }

  /** Sets the build stack, which determines the server's version. */
  async stack(stack: string): Promise<void> {
    await this.#step(
      `Setting the stack to ${stack} on`,
      async () => {
        const app = await this.#find();
        return app?.build_stack.name === stack ? app : null;
      },
      () => this.#api.patch<AppResource>(this.#path, { build_stack: stack }),
    );
  }

  /** Deploys the server that ships with this version of Kith, unless it is already deployed. */
  async deploy(): Promise<void> {
    const build = await ServerBuild.of(this.#context, this.name, this.#server);
    let isDeployed = await build.isLatest();
    const source = isDeployed ? '' : await uploadSource(this.#context, this.#server.source);
    await this.#step(
      'Deploying',
      async () => isDeployed || null,
      async () => {
        await build.run(source);
        isDeployed = true;
      },
    );
  }

  async open(): Promise<InternalPortResource> {
    const path = `/kith${this.#path}/ports`;
    return this.#step(
      'Opening an internal port on',
      async () =>
        (await this.#api.get<readonly InternalPortResource[]>(path)).find(
          ({ type }) => type === SERVER_TYPE,
        ) ?? null,
      () => this.#api.post<InternalPortResource>(path, { type: SERVER_TYPE }),
      ({ address }) => `at ${address}`,
    );
  }

  async scale(size: string | undefined): Promise<void> {
    const path = `${this.#path}/formation`;
    await this.#step(
      'Starting',
      async () => {
        const formation = await this.#api.get<readonly FormationResource[]>(path);
        const found = formation.find(({ type }) => type === SERVER_TYPE);
        const isOfSize = size === undefined || found?.size.toLowerCase() === size.toLowerCase();
        return found !== undefined && found.quantity === 1 && isOfSize ? found : null;
      },
      () =>
        this.#api.patch(path, {
          updates: [{ type: SERVER_TYPE, quantity: 1, ...(size === undefined ? {} : { size }) }],
        }),
    );
  }

  /** Waits for a dyno of the newest release, because an older one may have a different password. */
  async up(withinMs = UP_MS): Promise<void> {
    const { screen, world } = this.#context;
    const newest = (await newestReleases(this.#api, this.#path, RELEASES)).find(
      ({ status }) => status !== 'failed',
    );
    await screen.progress(
      `Waiting for ${screen.app(this.name)}`,
      (update) =>
        poll(
          async () => {
            const dynos = await this.#api.get<readonly DynoResource[]>(`${this.#path}/dynos`);
            const mine = dynos.filter(({ type }) => type === SERVER_TYPE);
            update(mine.map(({ state }) => state).join(', '));
            return mine.find(({ state, release }) => state === 'up' && release.id === newest?.id) ?? null;
          },
          {
            everyMs: world.pollMs,
            withinMs,
            lateMessage: `Timed out waiting for the server "${this.name}" to start`,
            hint: `Check \`kith logs -a ${this.name}\` and \`kith ps -a ${this.name}\` for the cause, then run this command again`,
          },
        ),
      ({ name, peer }) => `up, ${name} on ${peer.name}`,
    );
  }

  /** The server's URL. It contains the admin password, so it grants full access. */
  async address({ number }: InternalPortResource): Promise<string> {
    const { [PASSWORD_VAR]: password } = await this.#config();
    if (password === undefined) {
      throw new CliError(`${PASSWORD_VAR} is no longer set on "${this.name}"`, {
        hint: 'Run this command again',
      });
    }
    return this.#server.address(password, number);
  }

  get #api(): Context['api'] {
    return this.#context.api;
  }

  /** Calls `make` unless `look` finds that the step is already done. Prints one progress line. */
  async #step<T>(
    label: string,
    look: () => Promise<T | null>,
    make: () => Promise<unknown>,
    tell: (found: T) => string = () => '',
  ): Promise<T> {
    const { screen } = this.#context;
    const { found } = await screen.progress(
      `${label} ${screen.app(this.name)}`,
      async () => {
        const before = await look();
        if (before !== null) return { found: before, isNew: false };
        await make();
        const after = await look();
        if (after === null) throw new CliError(`Someone else changed "${this.name}" during the setup`);
        return { found: after, isNew: true };
      },
      ({ found: what, isNew }) => [isNew ? 'done' : 'already', tell(what)].filter(Boolean).join(', '),
    );
    return found;
  }

  async #find(): Promise<AppResource | null> {
    try {
      return await this.#api.get<AppResource>(this.#path);
    } catch (error) {
      if (error instanceof ApiError && error.status === 404) return null;
      throw error;
    }
  }

  /**
   * Owners can read their app's config vars. A non-admin who created the app in advance would get the password to all
   * databases.
   */
  async #mustBeOfAnAdmin({ owner }: AppResource): Promise<void> {
    const members = await this.#api.get<readonly MemberResource[]>(await teamPath(this.#api, '/members'));
    // An owner who is not a member used an agent's Unix socket, which grants admin rights.
    const role = members.find(({ email }) => email === owner.email)?.role ?? 'admin';
    if (role === 'admin') return;
    throw new CliError(`The app "${this.name}" is owned by "${owner.email}", who is not an admin`, {
      hint: 'Choose another name with --app, or take over this app with `kith apps:transfer`',
    });
  }

  /** Also adopts an app without config vars or code, since an earlier run may have stopped right after creating it. */
  async #mustBeOurs(app: AppResource, isInUse: boolean): Promise<void> {
    await this.#mustBeOfAnAdmin(app);
    const [foreign] = isInUse ? [] : await foreignApps(this.#api, [this.name]);
    if (foreign !== undefined) {
      throw new CliError(`The app "${this.name}" ${foreign.reason}`, {
        hint: `Choose another name with --app, or leave only admins in \`kith access -a ${this.name}\``,
      });
    }
    const config = await this.#config();
    const { [PROVIDER_VAR]: provider, [PASSWORD_VAR]: password } = config;
    if (provider === this.#server.provider && password !== undefined) return;
    const isEmpty = app.slug_size === null && Object.keys(config).length === 0;
    if (isEmpty || provider === this.#server.provider) return this.#claim();
    throw new CliError(`The app "${this.name}" already exists and is not a ${this.#server.provider} server`, {
      hint: 'Choose another name with --app',
    });
  }

  async #claim(): Promise<void> {
    await this.#api.patch(`${this.#path}/config-vars`, {
      [PROVIDER_VAR]: this.#server.provider,
      [PASSWORD_VAR]: randomBytes(PASSWORD_BYTES).toString('base64url'),
    });
  }

  #config(): Promise<ConfigVars> {
    return this.#api.get<ConfigVars>(`${this.#path}/config-vars`);
  }

  async #volume(): Promise<VolumeResource | null> {
    const volumes = await this.#api.get<readonly VolumeResource[]>(volumesPath(this.name));
    return volumes.find(({ name }) => name === SERVER_VOLUME.name) ?? null;
  }
}
