import type { Outcome } from './outcome-types.ts';

/**
 * Whether a release's dynos run, but answer with errors. With the cause `errors`, Kith's own requests got them.
 * Anyone may be able to provoke `visitor_errors`, so nothing may go back by itself for that cause.
 */
export function hasErrors(
  outcome: Outcome | null | undefined,
): outcome is Outcome & { readonly state: 'failed'; readonly cause: 'errors' | 'visitor_errors' } {
  return outcome?.cause === 'errors' || outcome?.cause === 'visitor_errors';
}

/** The lines that tell a user about such a release. The last is the way back. */
export function describeErrors(
  app: string,
  label: string,
  reason: string,
  isCanary: boolean,
): readonly string[] {
  return [
    `${label} of ${app} answers with errors: ${reason}`,
    `See why: kith logs -a ${app}`,
    `To go back: ${wayBack(app, isCanary)}`,
  ];
}

export function wayBack(app: string, isCanary: boolean): string {
  return isCanary ? `kith ps:canary --abort -a ${app}` : `kith rollback -a ${app}`;
}
