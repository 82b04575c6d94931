import type { RolloutResource } from '../../../src/api/sites/rollout.ts';
import { exactDuration } from '../../../src/lib/text/duration.ts';
import { ApiError } from '../line/cli-error.ts';
import type { Context } from '../line/context.ts';

const ASK_MS = 10_000;
const UNKNOWN = 'Cannot tell whether this changes any site. See `kith sites`';

/** Ends a command that wrote to an office. Never throws, because the command has already taken effect. */
export async function tellSiteChanges(context: Context): Promise<void> {
  if (context.spokenTo === null || context.site !== null || !context.api.mayHaveChangedSites) return;
  const { api, screen } = context;
  try {
    for (const { message } of await api.get('/kith/site-changes', { timeoutMs: ASK_MS }))
      screen.note(message);
  } catch (error) {
    // The command may have revoked its own token.
    if (error instanceof ApiError && error.status < 500) return;
    screen.warn(UNKNOWN);
  }
}

/** An upgrade restarts the agent, which then forgets what the command changed. Never throws either. */
export async function tellSiteUpgrade({ api, screen }: Context): Promise<void> {
  try {
    screen.note(upgradeForecast(await api.get('/kith/upgrade/rollout', { timeoutMs: ASK_MS })));
  } catch {
    screen.warn(UNKNOWN);
  }
}

export function upgradeForecast({ state, first, to, sites, wait_seconds: wait }: RolloutResource): string {
  if (state === 'off' || first.length === 0) return 'No site gets this upgrade. See `kith help sites:deploy`';
  const start = `Sites with an older Kith upgrade after the office: ${first.join(', ')}`;
  if (sites === first.length) return start;
  const others = to?.filter((name) => !first.includes(name)).join(', ') ?? 'all others';
  return `${start} first, and ${wait > 0 ? `${exactDuration(wait)} later` : 'then'} ${others} in waves`;
}
