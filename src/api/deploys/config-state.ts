/** Whether dynos run with a release's config vars. `idle`: none is scaled up. `canary`: only the canary's do. */
export type ConfigState = 'pending' | 'used' | 'failed' | 'idle' | 'canary' | 'no_code';

type Release = {
  readonly slug: object | null;
  readonly status: string;
  readonly current: boolean;
  readonly never_served?: boolean;
  readonly canary?: unknown;
  readonly outcome?: { readonly state: string; readonly cause?: string | null } | null;
  readonly fallback?: { readonly state: string } | null;
};

export function configStateOf(release: Release): ConfigState {
  const { slug, status, canary, outcome, current, never_served: neverServed } = release;
  if (slug === null) return 'no_code';
  if (status === 'pending' || status === 'failed') return status;
  if (canary !== undefined && outcome?.state !== 'failed') return 'canary';
  if (!outcome || outcome.state === 'live') return 'used';
  // Web works with the change, although another type does not.
  if (outcome.state === 'failed')
    return current && !neverServed && outcome.cause !== 'unplaced' && release.fallback?.state !== 'unsafe'
      ? 'used'
      : 'failed';
  return outcome.state === 'idle' ? 'idle' : 'pending';
}
