import { setTimeout as sleep } from 'node:timers/promises';
import type { ReleaseResource } from '../../../../src/api/deploys/release.ts';
import { describeErrors, hasErrors } from '../../../../src/ledger/releases/outcomes/has-errors.ts';
import type { Context } from '../../line/context.ts';
import { newestReleases } from '../releases.ts';

/** Enough for a verdict on status 500. An app that says 503 gets more time than a command should wait. */
export const VERDICT_MS = 90_000;
const QUIET_MS = 3_000;

/**
 * Call this once the dynos are up. Returns the app's newest release when its answers have been judged, or the time is
 * over. Pass its outcome to `hasErrors`.
 */
export async function waitForVerdict(
  { api, world, screen }: Context,
  app: string,
  withinMs: number = VERDICT_MS,
): Promise<ReleaseResource | undefined> {
  const deadline = performance.now() + withinMs;
  let explainAt = performance.now() + QUIET_MS;
  for (;;) {
    const [release] = await newestReleases(api, `/apps/${encodeURIComponent(app)}`, 1);
    if (release?.awaits_answer !== true || performance.now() >= deadline) return release;
    if (performance.now() >= explainAt) {
      screen.note(`Waiting for ${screen.app(app)} to answer without an error`);
      explainAt = Infinity;
    }
    await sleep(world.pollMs);
  }
}

/** Only warns, because scripts rely on the exit code for a release whose dynos run. */
export function warnOfErrors(
  { screen }: Pick<Context, 'screen'>,
  release: ReleaseResource | undefined,
): void {
  if (release === undefined) return;
  const { app, label, outcome } = release;
  if (hasErrors(outcome)) {
    const lines = describeErrors(app.name, label, outcome.reason, release.canary !== undefined);
    screen.warn((screen.hasWayBack ? lines.slice(0, -1) : lines).join('\n'));
  } else if (release.awaits_answer === true)
    screen.warn(
      `${label} of ${app.name} runs, but is not live yet. See \`kith releases -a ${app.name}\` later`,
    );
}
