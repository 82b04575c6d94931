import type { ReleaseResource } from './release.ts';

export type FailedRelease = Pick<ReleaseResource, 'label' | 'office_label' | 'outcome' | 'fallback'> & {
  readonly app: { readonly name: string };
};

export type NextStep = {
  readonly tag: 'logs' | 'output' | 'retry' | 'force' | 'rollback' | 'rollback_data';
  readonly lead: string;
  readonly command: string;
};

/** The texts are sentences without a last full stop. */
export type FallbackStory = {
  /** What failed, and why. */
  readonly failure: string;
  /** Which release serves, and whether Kith still tries the failed one. */
  readonly state: readonly string[];
  readonly steps: readonly NextStep[];
};

/** The lines that tell a user about a failed release. Empty unless the release has failed and has a fallback. */
export function describeFallback(release: FailedRelease): readonly string[] {
  const story = fallbackStory(release);
  if (story === null) return [];
  return [story.failure, ...story.state, ...story.steps.map(({ lead, command }) => `${lead}: ${command}`)];
}

/** The parts of `describeFallback`, for callers that lay them out differently. */
export function fallbackStory(release: FailedRelease): FallbackStory | null {
  const { outcome, fallback, app } = release;
  if (outcome?.state !== 'failed' || fallback === undefined) return null;
  // At a site, a plain number could be taken for the office's.
  const prefix = release.office_label === undefined ? '' : 'site-';
  const [label, former] = [prefix + release.label, prefix + fallback.label];
  const step = (tag: NextStep['tag'], lead: string, command: string): NextStep => ({
    tag,
    lead,
    command: `kith ${command} -a ${app.name}`,
  });
  const tell = (state: readonly string[], ...steps: readonly NextStep[]): FallbackStory => ({
    failure: `${label} failed: ${outcome.reason}`,
    state,
    steps,
  });
  const logs = step('logs', 'See why', 'logs');
  const retry = step('retry', 'To try again', `releases:retry ${label}`);
  const rollback = step('rollback', 'To undo the change', `rollback ${former}`);
  if (fallback.state === 'unsafe')
    return tell(
      [
        `${label} stays in place, so the app may be down`,
        `Kith does not go back to ${former} by itself, because ${label} may have changed the app's files`,
      ],
      logs,
      step(
        'rollback_data',
        'If you saved a restore point, to go back with its data',
        `rollback ${former} --with-data`,
      ),
      step('rollback', `To run ${former} on the files as they are`, `rollback ${former} --code-only`),
    );
  const resumed = (fallback.except ?? []).map(
    (type) => `${type} was scaled to zero, so it does not go back to ${former} by itself`,
  );
  if (fallback.state === 'ready')
    return tell(
      [`Kith is still trying ${label}. The last live release is ${former}`, ...resumed],
      logs,
      rollback,
    );
  const serves = fallback.current ? [`${former} still serves`] : [];
  if (outcome.cause === 'release_command')
    return tell(serves, step('output', 'See why', `releases:output ${label}`), retry);
  if (!fallback.current) return tell([`${label} was held back, and a newer release has replaced it`], logs);
  return tell(
    [
      `${former} still serves, and ${label} is held back`,
      ...resumed,
      fallback.may_retry
        ? `Kith may try ${label} again by itself, in case the fault passes`
        : `Kith has stopped trying ${label}`,
    ],
    logs,
    retry,
    step('force', 'To run it regardless', `releases:retry ${label} --force`),
    rollback,
  );
}
