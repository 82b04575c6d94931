import type { ServerKind } from '../../../lib/databases/engines.ts';
import { PlatformError } from '../../../errors.ts';
import { serverUrl } from '../../../lib/databases/servers.ts';
import { nextSetupStep, setupRefusal } from './plan-setup.ts';
import {
  SETUP_STEPS,
  type ServerState,
  type ServerWish,
  type SetupProgress,
  type SetupStep,
} from './setup-types.ts';

export const UP_MS = 5 * 60_000;

export type SetupActions = Readonly<Record<Exclude<SetupStep, 'up' | 'setting'>, () => Promise<unknown>>>;

/** Reads and changes one server. */
export type SetupSite = {
  look(): Promise<ServerState>;
  take(step: keyof SetupActions): Promise<unknown>;
  setServer(url: string): Promise<unknown>;
};

/**
 * Takes those of `steps` that remain, and stops at `up` instead of waiting. It never goes back, so two versions of Kith
 * cannot keep replacing each other's scripts.
 */
export async function takeSteps(
  site: SetupSite,
  kind: ServerKind,
  wish: ServerWish,
  steps: readonly SetupStep[],
): Promise<SetupProgress> {
  const taken: SetupStep[] = [];
  for (let left = steps; ;) {
    const state = await site.look();
    const { app } = state;
    const refusal = setupRefusal(kind, state, wish, left);
    if (refusal !== null) throw new PlatformError('setup_failed', refusal.message, { hint: refusal.hint });
    const step = nextSetupStep(state, wish, left);
    if (app === null && step !== 'create') throw unfinished(kind, wish);
    if (step === null || step === 'up') {
      const waiting = step === null ? null : (app?.primary ?? null);
      return { taken, waiting, peer: app?.volume?.peer.name ?? null, port: app?.port ?? null };
    }
    if (step !== 'setting') await site.take(step);
    else if (app?.password == null || app.port === null) throw unfinished(kind, wish);
    else await site.setServer(serverUrl(kind.engine, app.password, app.port));
    taken.push(step);
    left = left.filter((each) => SETUP_STEPS.indexOf(each) > SETUP_STEPS.indexOf(step));
  }
}

export function unfinished({ provider }: ServerKind, { app }: ServerWish): PlatformError {
  return new PlatformError(
    'setup_failed',
    `An earlier step of the setup of "${app}" is missing or was undone`,
    {
      hint: `To finish the setup, run: kith providers:run ${provider} --app ${app}`,
    },
  );
}

export function startHint(app: string): string {
  return `Check \`kith logs -a ${app}\` and \`kith ps -a ${app}\` for the cause, then run this command again`;
}
