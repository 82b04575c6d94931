import { ONE_OFF_TYPES } from '../../../src/ledger/jobs/one-off-types.ts';
import type { Context } from '../line/context.ts';

/** A setting may precede its process type, so a misspelt type is accepted and has no effect. */
export async function warnOfUnknownType(context: Context, type: string): Promise<void> {
  if (ONE_OFF_TYPES.includes(type)) return;
  // The setting is saved, so a failure here must not fail the command.
  const formation = await context.api.get(await context.appPath('/formation')).catch(() => []);
  const types = formation.map((entry) => entry.type);
  if (types.length === 0 || types.includes(type)) return;
  context.screen.warn(
    `This has no effect until the app has a process type "${type}". It has: ${types.join(', ')}`,
  );
}
