import { CliError } from './cli-error.ts';
import type { Context } from './context.ts';

const MISSING = /^Couldn't find the (?:app|project) "(.+?)"|^The project "(.+?)" has no apps/;

/** Follows an error about a missing app or project, if the user can restore it. */
export async function hintAtTrash(context: Context, error: unknown): Promise<void> {
  const match = error instanceof CliError ? MISSING.exec(error.message) : null;
  if (match === null || context.site !== null || context.screen.isJson) return;
  const wanted = match[1] ?? match[2];
  const trash = await context.api.get('/kith/trash/apps').catch(() => []);
  const entry = trash.find((each) => [each, ...each.apps].some(({ name }) => name === wanted));
  if (entry?.may_restore === true)
    context.screen.note(`It is in the trash. To bring it back, run \`kith apps:restore ${entry.name}\``);
}
