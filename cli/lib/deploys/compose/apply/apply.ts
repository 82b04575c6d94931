import { CliError } from '../../../line/cli-error.ts';
import type { Context } from '../../../line/context.ts';
import type { Dependency, ServicePlan } from '../plan/plan-types.ts';
import type { Change, UpOptions } from './change.ts';
import type { ServiceChanges } from './compare.ts';
import { waitForApp, waitUntilSteady } from './wait.ts';
import { restartFailed } from './restart-failed.ts';
import { retryHeldBack } from '../../push/retry-release.ts';

/**
 * Applies the changes in the order of `depends_on`, and waits until every service is up and stays up.
 * @param whenCreated awaited once all apps exist
 * @returns `outdated` if it stopped early, and the caller must compare again
 */
export async function applyChanges(
  context: Context,
  all: readonly ServiceChanges[],
  whenCreated?: () => Promise<void>,
): Promise<'done' | 'outdated'> {
  await applyEarlyChanges(context, all);
  await whenCreated?.();
  for (const { service, early, late } of all) {
    for (const need of late.length === 0 ? [] : service.needs) {
      const other = all.find((each) => each.service.service === need.service);
      if (other !== undefined) await waitForDependency(context, other.service, need);
    }
    for (const change of late) {
      await applySteps(context, service, [change]);
      if ((await change.outdatesPlan?.()) === true) return 'outdated';
    }
    if (early.length + late.length === 0) await restartFailed(context, service.app);
    else await retryHeldBack(context, service.app);
  }
  await waitUntilSteady(
    context,
    all.map(({ service: { app, mayEnd } }) => ({ app, mayEnd })),
  );
  return 'done';
}

export async function announceChanges(all: readonly ServiceChanges[], options: UpOptions): Promise<void> {
  const steps = all.flatMap(({ early, late }) => [...early, ...late]);
  if (steps.length > 0) await options.beforeChanges?.(steps);
}

export async function applyEarlyChanges(context: Context, all: readonly ServiceChanges[]): Promise<void> {
  for (const { service, early } of all) await applySteps(context, service, early);
}

async function applySteps(
  { screen }: Context,
  { app }: ServicePlan,
  changes: readonly Change[],
): Promise<void> {
  for (const { text, apply } of changes) {
    screen.note(`${screen.app(app)}: ${text}`);
    await apply();
  }
}

async function waitForDependency(
  context: Context,
  other: ServicePlan,
  { condition, isRequired }: Dependency,
): Promise<void> {
  // A service that only has to start may need its dependent in order to become healthy.
  const goal = condition === 'service_started' && other.check !== null ? 'starting' : 'up';
  try {
    await waitForApp(context, other.app, goal, other.mayEnd);
  } catch (error) {
    if (isRequired || !(error instanceof CliError)) throw error;
    context.screen.warn(error.message);
  }
}
