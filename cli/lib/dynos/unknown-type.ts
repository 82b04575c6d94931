import { JOB_TYPE } from '../../../src/ledger/jobs/job-types.ts';
import { RELEASE_TYPE } from '../../../src/ledger/releases/release-status.ts';
import type { Context } from '../line/context.ts';

const ONE_OFF_TYPES: readonly string[] = ['run', RELEASE_TYPE, JOB_TYPE];

/** A setting may precede its process type, so a misspelt type is accepted and has no effect. */
export async function warnOfUnknownType(context: Context, type: string): Promise<void> {
  if (ONE_OFF_TYPES.includes(type)) return;
  const formation = await context.api.get(await context.appPath('/formation'));
  const types = formation.map((entry) => entry.type);
  if (types.length === 0 || types.includes(type)) return;
  context.screen.warn(
    `This has no effect until the app has a process type "${type}". It has: ${types.join(', ')}`,
  );
}
