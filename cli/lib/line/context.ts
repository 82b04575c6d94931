import { Client } from '../api/client.ts';
import { UsageError } from './cli-error.ts';
import type { CommandList } from './command-list.ts';
import type { ArgSpecs, ArgValues, FlagSpecs, FlagValues } from './specs.ts';
import { resolveEndpoint, type Endpoint } from '../api/endpoint.ts';
import { remoteApp } from '../deploy/git.ts';
import type { Parsed } from './specs.ts';
import { Screen } from '../print/screen.ts';
import type { World } from './world.ts';

/** The remote that `apps:create` adds. */
export const REMOTE_DEFAULT = 'kith';

/** Gives a command its arguments, API client and output. */
export class Context<F extends FlagSpecs = FlagSpecs, A extends ArgSpecs = ArgSpecs> {
  readonly world: World;
  readonly flags: FlagValues<F>;
  readonly args: ArgValues<A>;
  readonly screen: Screen;
  readonly commands: CommandList;
  readonly #parsed: Parsed;
  #endpoint: Endpoint | null = null;
  #client: Client | null = null;

  constructor(world: World, parsed: Parsed, commands: CommandList) {
    this.commands = commands;
    this.world = world;
    this.#parsed = parsed;
    // The casts are safe because `parseArgs` used the same specs that these types derive from.
    this.flags = parsed.flags as unknown as FlagValues<F>;
    this.args = parsed.args as unknown as ArgValues<A>;
    this.screen = new Screen(world, parsed.flags['json'] === true);
    this.screen.appName = this.#text('app');
  }

  /** The configured peer, before any failover. */
  get endpoint(): Endpoint {
    this.#endpoint ??= resolveEndpoint(
      { host: this.#text('host'), data: this.#text('data') },
      this.world.env,
    );
    return this.#endpoint;
  }

  /** The address in `--host` or KITH_HOST, as the user wrote it. */
  get namedHost(): string | undefined {
    return this.#text('host') ?? (this.world.env['KITH_HOST'] || undefined);
  }

  /** The endpoint, or null if the command never used the API. */
  get spokenTo(): Endpoint | null {
    return this.#client === null ? null : this.endpoint;
  }

  get api(): Client {
    this.#client ??= new Client(this.endpoint, this.world);
    return this.#client;
  }

  get remote(): string {
    return this.#text('remote') ?? REMOTE_DEFAULT;
  }

  /** The target app, from `--app`, `--remote`, KITH_APP or the repository's git remote, in that order. */
  async app(): Promise<string> {
    this.screen.appName = await this.#findApp();
    return this.screen.appName;
  }

  async #findApp(): Promise<string> {
    const remote = this.#text('remote');
    const named = this.#text('app') ?? (remote === undefined ? this.world.env['KITH_APP'] : undefined);
    if (named !== undefined && named !== '') return named;
    const found = await remoteApp(this.world, this.remote);
    if (found !== null) return found;
    throw new UsageError(
      remote === undefined ? 'No app specified' : `The git remote "${remote}" does not point to an app`,
      'Specify one with --app APP or KITH_APP, or run this in a git repository that has a "kith" remote',
    );
  }

  /** The app's API path, followed by `rest`. */
  async appPath<Rest extends string = ''>(rest: Rest = '' as Rest): Promise<`/apps/${string}${Rest}`> {
    return `/apps/${encodeURIComponent(await this.app())}${rest}`;
  }

  #text(flag: string): string | undefined {
    const value = this.#parsed.flags[flag];
    return typeof value === 'string' ? value : undefined;
  }
}
