import { ALL_ENGINES, serverKind, type ServerKind } from '../../../../src/lib/databases/engines.ts';
import type { ProviderResource } from '../../../../src/api/addons/provider.ts';
import { SERVER_TYPE } from '../../../../src/lib/databases/servers.ts';
import type {
  ServerWish,
  SetupProgress,
  SetupStep,
} from '../../../../src/data/databases/setup/setup-types.ts';
import { startHint, UP_MS } from '../../../../src/data/databases/setup/take-steps.ts';
import type { Client } from '../../api/client.ts';
import { poll } from '../../api/poll.ts';
import { ApiError, CliError, UnreachableError, UsageError } from '../../line/cli-error.ts';
import type { Context } from '../../line/context.ts';
import { BUILD_MS } from './server-build.ts';
import { serviceForHeroku } from '../../../../src/lib/databases/heroku-names.ts';

export function mustServerKind(provider: string): ServerKind {
  const found = serverKind(serviceForHeroku(provider));
  if (found !== null) return found;
  const ids = ALL_ENGINES.map((kind) => kind.provider).join(', ');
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
  readonly #wish: ServerWish;

  constructor(context: Context, kind: ServerKind, wish: ServerWish) {
    this.name = wish.app;
    this.#context = context;
    this.#kind = kind;
    this.#wish = wish;
  }

  async take(steps: readonly SetupStep[], extras: Omit<ServerWish, 'app'> = {}): Promise<SetupProgress> {
    const [kind, wish] = [this.#kind, { ...this.#wish, ...extras }];
    const deadline = performance.now() + BUILD_MS;
    try {
      const path = `/kith/providers/${kind.provider}/actions/set-up` as const;
      return await this.#context.api.post(path, { ...wish, steps }, { timeoutMs: BUILD_MS });
    } catch (error) {
      if (error instanceof UnreachableError && performance.now() >= deadline) {
        throw new CliError(`Timed out waiting for the build of "${this.name}"`, {
          hint: `See \`kith builds -a ${this.name}\`, then run this again`,
        });
      }
      const isRefusal = error instanceof ApiError && error.id === 'setup_failed';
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
