import type { ProviderResource } from '../../../../src/api/addons/provider.ts';
import {
  SERVER_KINDS,
  SERVER_TYPE,
  serverKind,
  type ServerKind,
} from '../../../../src/lib/databases/servers.ts';
import type {
  ServerWish,
  SetupProgress,
  SetupStep,
} from '../../../../src/data/databases/setup/setup-types.ts';
import { startHint, takeSteps, UP_MS } from '../../../../src/data/databases/setup/take-steps.ts';
import { PlatformError } from '../../../../src/errors.ts';
import type { Client } from '../../api/client.ts';
import { poll } from '../../api/poll.ts';
import { ApiError, CliError, UnreachableError, UsageError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';
import { olderAgentSite } from './older-agent-site.ts';
import { BUILD_MS } from './server-build.ts';

export function mustServerKind(provider: string): ServerKind {
  const found = serverKind(provider);
  if (found !== null) return found;
  const ids = SERVER_KINDS.map((kind) => kind.provider).join(' and ');
  throw new UsageError(`Kith cannot run a server for "${provider}"`, `Supported providers: ${ids}`);
}

export async function findProvider(
  api: Client,
  { provider }: ServerKind,
): Promise<ProviderResource | undefined> {
  return (await api.get('/kith/providers')).find(({ id }) => id === provider);
}

/** Asks the agent for the steps of a server's setup, and shows their progress. */
export class ServerApp {
  readonly name: string;
  readonly #context: Context;
  readonly #kind: ServerKind;
  readonly #provider: ProviderResource | undefined;
  readonly #wish: ServerWish;

  constructor(context: Context, kind: ServerKind, provider: ProviderResource | undefined, wish: ServerWish) {
    this.name = wish.app;
    this.#context = context;
    this.#kind = kind;
    this.#provider = provider;
    this.#wish = wish;
  }

  async take(steps: readonly SetupStep[], extras: Omit<ServerWish, 'app'> = {}): Promise<SetupProgress> {
    const [kind, wish] = [this.#kind, { ...this.#wish, ...extras }];
    const deadline = performance.now() + BUILD_MS;
    try {
      if (this.#provider?.can_set_up !== true)
        return await takeSteps(olderAgentSite(this.#context, kind, this.#provider, wish), kind, wish, steps);
      const path = `/kith/providers/${kind.provider}/actions/set-up` as const;
      return await this.#context.api.post(path, { ...wish, steps }, { timeoutMs: BUILD_MS });
    } catch (error) {
      if (error instanceof UnreachableError && performance.now() >= deadline) {
        throw new CliError(`Timed out waiting for the build of "${this.name}"`, {
          hint: `See \`kith builds -a ${this.name}\`, then run this again`,
        });
      }
      // A refusal has the same exit status with every agent.
      const isRefusal =
        error instanceof PlatformError || (error instanceof ApiError && error.id === 'setup_failed');
      throw isRefusal ? new CliError(error.message, { hint: error.hint }) : error;
    }
  }

  /** Takes the steps, and prints one line. */
  async show(
    label: string,
    steps: readonly SetupStep[],
    tell: (progress: SetupProgress) => string = () => '',
  ): Promise<void> {
    const { screen } = this.#context;
    await screen.progress(
      `${label} ${screen.app(this.name)}`,
      () => this.take(steps),
      (progress) =>
        [progress.taken.length > 0 ? 'done' : 'already', tell(progress)].filter(Boolean).join(', '),
    );
  }

  async up(withinMs = UP_MS): Promise<void> {
    const { screen, world } = this.#context;
    await screen.progress(
      `Waiting for ${screen.app(this.name)}`,
      (update) =>
        poll(() => this.take(['up']), {
          onLook: ({ waiting }) => update(waiting ?? ''),
          until: ({ waiting }) => waiting === null,
          everyMs: world.pollMs,
          withinMs,
          lateMessage: `Timed out waiting for the server "${this.name}" to start`,
          hint: startHint(this.name),
        }),
      ({ peer }) => `up, ${SERVER_TYPE}.1 on ${peer}`,
    );
  }
}
