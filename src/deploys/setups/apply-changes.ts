import { PlatformError } from '../../errors.ts';
import type { ConsentKind } from '../../ledger/pipelines/setup-types.ts';
import { isRefusal } from './api-calls.ts';
import type { Change, Target } from './setup-types.ts';

export type ApplyOptions = {
  readonly allow: readonly ConsentKind[];
  /** Wraps each change, for example to show progress. */
  readonly around?: (change: Change, work: () => Promise<unknown>) => Promise<unknown>;
};

export type Applied = {
  readonly made: readonly Change[];
  /** A sentence for each change that lacked consent, or that the cluster refused. */
  readonly refused: readonly string[];
  readonly warnings: readonly string[];
};

/** @throws PlatformError if the app must not run without a change that lacks consent */
export function mustHaveConsent(changes: readonly Change[], allow: readonly ConsentKind[]): void {
  const vital = lackingConsent(changes, allow).filter(({ isVital }) => isVital);
  if (vital.length === 0) return;
  throw new PlatformError(
    'forbidden',
    `These changes need your consent: ${vital.map(({ title }) => title).join('; ')}`,
    {
      hint: `To give it, run \`kith apps:setup\` with --allow ${[...new Set([...allow, ...vital.map(({ consent }) => consent)])].join(',')}`,
    },
  );
}

export function lackingConsent(changes: readonly Change[], allow: readonly ConsentKind[]): readonly Change[] {
  return changes.filter(({ consent }) => consent !== null && !allow.includes(consent));
}

/** Applies changes in order. The failure of a vital one ends the run, and undoes nothing. The others are reported. */
export async function applyChanges(
  target: Target,
  changes: readonly Change[],
  { allow, around = (_, work) => work() }: ApplyOptions,
): Promise<Applied> {
  mustHaveConsent(changes, allow);
  const open = lackingConsent(changes, allow);
  const made: Change[] = [];
  const warnings: string[] = [];
  const refused = open.map(({ title, consent }) => `Skipped "${title}". It needs --allow ${consent}`);
  for (const change of changes.filter((each) => !open.includes(each))) {
    try {
      await around(change, async () => warnings.push(...(await change.apply(target))));
      made.push(change);
    } catch (error) {
      if (change.isVital || !isRefusal(error) || error.status === 401) throw error;
      refused.push(
        [`Skipped "${change.title}": ${error.message.replace(/\.$/, '')}`, error.hint]
          .filter(Boolean)
          .join('. '),
      );
    }
  }
  return { made, refused, warnings };
}
