import { CliError } from './cli-error.ts';
import type { Context } from './context.ts';

/** Follows an error about a missing app or project, if the user can restore it. */
export async function hintAtTrash(context: Context, error: unknown): Promise<void> {
  const wanted = error instanceof CliError ? error.missing : undefined;
  if (wanted === undefined || context.site !== null || context.screen.isJson) return;
  const trash = await context.api.get('/kith/trash/apps').catch(() => []);
  const entry = trash.find((each) => [each, ...each.apps].some(({ name }) => name === wanted));
  if (entry?.may_restore === true)
    context.screen.note(`It is in the trash. To bring it back, run \`kith apps:restore ${entry.name}\``);
}
