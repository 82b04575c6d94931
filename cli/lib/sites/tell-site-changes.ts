import { ApiError } from '../line/cli-error.ts';
import type { Context } from '../line/context.ts';

const ASK_MS = 10_000;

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
    screen.warn('Cannot tell whether this changes any site. See `kith sites`');
  }
}
